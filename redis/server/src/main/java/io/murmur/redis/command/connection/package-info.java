/**
 * Commands that read or change the state of a connection:
 * {@link io.murmur.redis.command.connection.ConnectionCommands} (handshake and login),
 * {@link io.murmur.redis.command.connection.ClientCommands},
 * {@link io.murmur.redis.command.connection.PubSubCommands},
 * {@link io.murmur.redis.command.connection.TransactionCommands},
 * {@link io.murmur.redis.command.connection.WaitCommand} and {@link io.murmur.redis.command.connection.MurmurCommands}
 * (consistency levels and caches).
 */
@NullMarked
package io.murmur.redis.command.connection;

import org.jspecify.annotations.NullMarked;

/** MULTI, EXEC and WATCH: {@link io.murmur.redis.command.connection.TransactionCommands}. */
@NullMarked
package io.murmur.redis.command.connection;

import org.jspecify.annotations.NullMarked;

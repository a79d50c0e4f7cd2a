/**
 * Commands on keys and their values. {@link io.murmur.redis.command.data.DataCommands} lists the groups. A group
 * parses the request, calls the {@link io.murmur.redis.keyspace.Keyspace} and replies; the effect on a value is a pure
 * function.
 *
 * <ul>
 *   <li>Strings: {@link io.murmur.redis.command.data.StringCommands} and
 *       {@link io.murmur.redis.command.data.BitCommands}, with {@link io.murmur.redis.command.data.StringUpdates}.
 *   <li>Collections: {@link io.murmur.redis.command.data.HashCommands},
 *       {@link io.murmur.redis.command.data.ListCommands}, {@link io.murmur.redis.command.data.SetCommands},
 *       {@link io.murmur.redis.command.data.SortedSetCommands} and
 *       {@link io.murmur.redis.command.data.BlockingCommands}, with
 *       {@link io.murmur.redis.command.data.CollectionAccessor}.
 *   <li>Any type: {@link io.murmur.redis.command.data.KeyCommands},
 *       {@link io.murmur.redis.command.data.ExpiryCommands}, {@link io.murmur.redis.command.data.DumpCommands},
 *       {@link io.murmur.redis.command.data.SortCommands} and {@link io.murmur.redis.command.data.ScanCommands}.
 * </ul>
 */
@NullMarked
package io.murmur.redis.command.data;

import org.jspecify.annotations.NullMarked;

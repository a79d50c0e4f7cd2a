/**
 * Commands for operators.
 *
 * <ul>
 *   <li>{@link io.murmur.redis.command.admin.ServerCommands}: {@code INFO}
 *       ({@link io.murmur.redis.command.admin.InfoReport}) and {@code CONFIG}
 *       ({@link io.murmur.redis.command.admin.ConfigTable}). {@link io.murmur.redis.command.admin.MemoryCommands}:
 *       {@code MEMORY}. {@link io.murmur.redis.command.admin.CommandIntrospection}: {@code COMMAND}.
 *   <li>{@link io.murmur.redis.command.admin.SlowLogCommands}, {@link io.murmur.redis.command.admin.LatencyCommands},
 *       {@link io.murmur.redis.command.admin.MonitorCommand} and {@link io.murmur.redis.command.admin.HotKeysCommands}
 *       show what clients do.
 *   <li>{@link io.murmur.redis.command.admin.AclCommands} presents users and permissions in Redis' terms.
 * </ul>
 */
@NullMarked
package io.murmur.redis.command.admin;

import org.jspecify.annotations.NullMarked;

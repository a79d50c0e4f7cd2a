/**
 * The command table. {@link io.murmur.redis.command.Commands} looks up the commands that the
 * {@link io.murmur.redis.command.CommandGroup}s in the subpackages define,
 * {@link io.murmur.redis.command.CommandPermissions} checks who may run them, and
 * {@link io.murmur.redis.command.UnsupportedCommands} explains why some Redis commands are missing.
 */
@NullMarked
package io.murmur.redis.command;

import org.jspecify.annotations.NullMarked;

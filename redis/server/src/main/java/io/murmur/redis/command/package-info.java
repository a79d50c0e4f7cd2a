/**
 * Command dispatch. The {@link io.murmur.redis.command.CommandGroup}s in the subpackages implement the rows of the
 * {@link io.murmur.redis.session.CommandTable}. {@link io.murmur.redis.command.Commands} looks up a request's command,
 * {@link io.murmur.redis.command.CommandPermissions} checks who may run them, and
 * {@link io.murmur.redis.command.UnsupportedCommands} explains why some Redis commands are missing.
 */
@NullMarked
package io.murmur.redis.command;

import org.jspecify.annotations.NullMarked;

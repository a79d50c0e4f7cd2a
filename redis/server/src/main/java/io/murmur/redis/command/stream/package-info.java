/**
 * The stream commands. They parse arguments and format replies; the data type is
 * {@link io.murmur.datatypes.stream.EntryStream}. {@link io.murmur.redis.command.stream.StreamCommands} lists all commands.
 */
@NullMarked
package io.murmur.redis.command.stream;

import org.jspecify.annotations.NullMarked;

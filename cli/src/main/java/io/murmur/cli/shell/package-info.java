/**
 * {@code ./murmur shell}: an interactive RESP client for Murmur and Redis servers.
 * <ul>
 *   <li>{@link io.murmur.cli.shell.ShellCommand} parses the options and selects interactive or script mode.
 *   <li>{@link io.murmur.cli.shell.Prompt} provides line editing, history and completion with JLine.
 *   <li>{@link io.murmur.cli.shell.Shell} interprets each line.
 *   <li>{@link io.murmur.cli.shell.ShellSession} handles failover, and
 *       {@link io.murmur.cli.shell.ShellConnection} is one connection.
 *   <li>{@link io.murmur.cli.shell.ShellWords} splits input, and {@link io.murmur.cli.shell.ReplyFormat}
 *       formats replies.
 * </ul>
 */
@NullMarked
package io.murmur.cli.shell;

import org.jspecify.annotations.NullMarked;

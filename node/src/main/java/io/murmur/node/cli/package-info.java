/**
 * The {@code murmur} command line.
 * <ul>
 *   <li>{@link io.murmur.node.cli.Main} lists the commands and exit codes.
 *   <li>{@link io.murmur.node.cli.NodeCommand} runs a node. {@link io.murmur.node.cli.TrainingRun} trains the JVM's
 *       ahead-of-time cache.
 *   <li>{@link io.murmur.node.cli.GetCommand}, {@link io.murmur.node.cli.PutCommand} and
 *       {@link io.murmur.node.cli.DeleteCommand} access a single key.
 *   <li>{@link io.murmur.node.cli.ConfigCommand} lists settings, and {@link io.murmur.node.cli.UserCommand} hashes
 *       credentials.
 * </ul>
 */
@NullMarked
package io.murmur.node.cli;

import org.jspecify.annotations.NullMarked;

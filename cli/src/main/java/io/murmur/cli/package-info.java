/**
 * The {@code murmur} command line.
 * <ul>
 *   <li>{@link io.murmur.cli.Main} lists the commands and exit codes.
 *   <li>{@link io.murmur.cli.NodeCommand} runs a node. {@link io.murmur.cli.TrainingRun} trains the JVM's
 *       ahead-of-time cache.
 *   <li>{@link io.murmur.cli.GetCommand}, {@link io.murmur.cli.PutCommand} and
 *       {@link io.murmur.cli.DeleteCommand} access a single key, and {@link io.murmur.cli.KeysCommand} lists keys.
 *   <li>{@link io.murmur.cli.ConfigCommand} lists settings, and {@link io.murmur.cli.InitCommand} creates
 *       certificates and the first user.
 * </ul>
 */
@NullMarked
package io.murmur.cli;

import org.jspecify.annotations.NullMarked;

/**
 * Administrative commands, which call a running node's HTTP API through
 * {@link io.murmur.cli.admin.AdminHttpClient}.
 * <ul>
 *   <li>{@link io.murmur.cli.admin.StatusCommand} and {@link io.murmur.cli.admin.RingCommand} show nodes and
 *       partition ownership.
 *   <li>{@link io.murmur.cli.admin.LeaveCommand} and similar commands change the ring;
 *       {@link io.murmur.cli.admin.RingChangeProgress} shows their progress.
 *   <li>{@link io.murmur.cli.admin.RepairCommand} runs anti-entropy repair on demand.
 *   <li>{@link io.murmur.cli.admin.CacheCommand} manages caches, and
 *       {@link io.murmur.cli.admin.BackupCommand} manages backups.
 * </ul>
 */
@NullMarked
package io.murmur.cli.admin;

import org.jspecify.annotations.NullMarked;

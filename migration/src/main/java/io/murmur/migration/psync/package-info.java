/**
 * Follows a Redis or Valkey deployment as a replica. docs/design/operations.md#migration explains the design.
 *
 * <ul>
 *   <li>{@link io.murmur.migration.psync.PsyncFollower} is the entry point.
 *   <li>For each master, a {@code ShardReceiver} writes the replication stream from a {@code ReplicationLink} to a
 *       {@code StreamLog} on disk.
 *   <li>{@code SnapshotLoader} loads the snapshots, and {@code StreamApplier} applies each logged command once.
 *   <li>{@code StaleKeys} has the keys for which that is not enough, and which are copied again. {@code SlotHandover}
 *       adds the keys of slots that have moved.
 * </ul>
 */
@NullMarked
package io.murmur.migration.psync;

import org.jspecify.annotations.NullMarked;

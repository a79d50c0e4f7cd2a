/**
 * Finding and mending what replicas disagree on: rounds among the owners of a partition, and how a node catches up with a partition when it
 * joins, takes the place of another, stays among fewer, or has lost a file.
 *
 * <p>In reading order; the pure ones have no seams:
 *
 * <ul>
 *   <li>{@link io.murmur.antientropy.SyncShard}: both sides of a shard, put together; {@link io.murmur.antientropy.OwnReplica}, {@link
 *       io.murmur.antientropy.RepairListener}, {@link io.murmur.antientropy.RepairOutcome}: what it is given, and tells.
 *   <li>{@link io.murmur.antientropy.RepairScheduler}, {@link io.murmur.antientropy.RepairTimes} (pure): when a partition is compared, and by whom.
 *   <li>{@link io.murmur.antientropy.RepairSession}: many partitions compared with all their owners, and what may be forgotten after.
 *   <li>{@link io.murmur.antientropy.PartitionBootstrap}, {@link io.murmur.antientropy.BootstrapTask}: whom one who catches up reads, and when that is
 *       enough. {@link io.murmur.antientropy.Rebuilds}: the same for what is damaged.
 *   <li>{@link io.murmur.antientropy.PartitionDiff}: what one other owner and this node differ in, mended.
 *   <li>{@link io.murmur.antientropy.SourceCall}: one question to another owner, asked until it is answered.
 *   <li>{@link io.murmur.antientropy.Intake}: writes what came.
 *   <li>{@link io.murmur.antientropy.SyncSource}, {@link io.murmur.antientropy.CellReads}: the other side, an owner that answers.
 *   <li>{@link io.murmur.antientropy.SlotSummaries}: what this replica holds of each slot, in sums. {@link
 *       io.murmur.antientropy.KeptSummaries} keeps them in a {@link io.murmur.antientropy.HashTree} (pure), {@link
 *       io.murmur.antientropy.ScannedSummaries} reads them anew.
 *   <li>{@link io.murmur.antientropy.SteppedScan}: reads of many entries in small steps. {@link io.murmur.antientropy.Countdown}.
 *   <li>{@link io.murmur.antientropy.PartitionDiffPlan}, {@link io.murmur.antientropy.Difference}, {@link io.murmur.antientropy.Leaves}, {@link
 *       io.murmur.antientropy.LeafSums}, {@link io.murmur.antientropy.Digests}, {@link io.murmur.antientropy.EntryHash}, {@link
 *       io.murmur.antientropy.CacheReplicas} (pure): what to move, and how it is found out without moving it.
 *   <li>{@link io.murmur.antientropy.Throttle}, {@link io.murmur.cluster.Backoff}, {@link io.murmur.antientropy.WireBytes}, {@link
 *       io.murmur.antientropy.PageInTheMaking} (pure): how much, and when.
 * </ul>
 */
@NullMarked
package io.murmur.antientropy;

import org.jspecify.annotations.NullMarked;

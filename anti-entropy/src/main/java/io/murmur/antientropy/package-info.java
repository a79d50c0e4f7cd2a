/**
 * Anti-entropy: finds and repairs differences between replicas with Merkle trees. A <i>repair round</i> makes the
 * replicas of a partition equal. A <i>catch-up</i> fetches a partition after a ring change or the loss of a file.
 *
 * <p>In reading order:
 * <ul>
 *   <li>{@link SyncShard} is the entry point. It uses {@link RepairStorage}, and reports through {@link RepairListener}
 *       and {@link RepairOutcome}.
 *   <li>{@link RepairScheduler} and {@link RepairTimes} decide when a partition is repaired, and which node leads.
 *   <li>{@link RepairSession} runs one round and raises the purge boundaries.
 *   <li>{@link PartitionBootstrap} runs a catch-up. {@link PartitionRebuilder} starts one for each damaged partition.
 *   <li>{@link MerkleDiff} compares a partition with one other replica. {@link MerkleDiffPlan} and
 *       {@link KeyDifference} choose the data to transfer.
 *   <li>{@link SourceCall} sends one request, with retries. {@link RepairWriter} stores the received cells.
 *   <li>{@link BulkCopy} stores a large copy straight in SSTables, when {@link BulkCopyQueue} gives it a turn.
 *   <li>{@link SyncRequestHandler} serves the requests of other nodes. {@link PinnedSlots} finds the cells that an
 *       eviction must not hide.
 *   <li>{@link UnrepairedCells} tracks which cells a round must compare, and {@link SelectiveScan} reads them.
 *       {@link PacedScans} makes the scans of all cells yield to requests.
 *   <li>{@link MerkleLeaves}, {@link LeafSums}, {@link Digests} and {@link EntryHash} compute the hashes.
 *   <li>{@link io.murmur.spi.scan.SteppedScan} and {@link BatchedCellReader} read storage in small batches.
 *   <li>{@link BoundedPage} limits the message size.
 * </ul>
 */
@NullMarked
package io.murmur.antientropy;

import org.jspecify.annotations.NullMarked;

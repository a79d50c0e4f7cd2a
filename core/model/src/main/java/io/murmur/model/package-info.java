/**
 * The shared vocabulary of Murmur and the seams to the outside world. Nothing in here does input or output, reads a clock or starts a
 * thread; the shells ({@code node} in production, {@code simulation} in tests) bind the seams.
 *
 * <p>In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.model.Clock}, {@link io.murmur.cluster.Timers}: time, measured and named.
 *   <li>{@link io.murmur.cluster.Network}: messages to other nodes; promises almost nothing.
 *   <li>{@link io.murmur.cluster.PeerCalls}: requests to other nodes that wait for their replies, and their deadlines.
 *   <li>{@link io.murmur.cluster.Storage}: one replica's cells; promises durability.
 *   <li>{@link io.murmur.cluster.Uses}: which of them are used.
 *   <li>{@link io.murmur.cluster.Promises}: what it has promised to atomic operations.
 *   <li>{@link io.murmur.cluster.Disk}: the files below a storage.
 *   <li>{@link io.murmur.cluster.Liveness}: who is believed to be alive; {@link io.murmur.cluster.RingSource}: who owns what.
 *   <li>{@link io.murmur.model.Level}, {@link io.murmur.model.CacheSettings}, {@link io.murmur.model.Limits}: what a call may ask for; {@link
 *       io.murmur.model.CacheBudget}: how much there may be of a cache.
 *   <li>{@link io.murmur.kernel.data}: keys, versions, cells and how they merge.
 *   <li>{@link io.murmur.kernel.ring}: slots, partitions, members, the ring and its planner.
 *   <li>{@link io.murmur.kernel.message}: everything nodes and clients say to each other.
 *   <li>{@link io.murmur.kernel.wire}: how it is said in bytes.
 *   <li>{@link io.murmur.kernel.feed}: what followers of a cache keep in it.
 * </ul>
 */
@NullMarked
package io.murmur.model;

import org.jspecify.annotations.NullMarked;

/**
 * Where keys live.
 *
 * <ul>
 *   <li>{@link io.murmur.model.Slots}: from a key to one of 16384 slots, as Redis Cluster does it.
 *   <li>{@link io.murmur.model.NodeId}, {@link io.murmur.model.ring.Member}: who takes part.
 *   <li>{@link io.murmur.model.ring.Ring}: from a slot to a partition and its owners, one immutable value per epoch.
 *   <li>{@link io.murmur.model.ring.RingPlanner}: from a ring and members to the next ring, in three steps over each
 *       {@link io.murmur.model.ring.Region}: {@link io.murmur.model.ring.Quotas}, how many partitions a node should own;
 *       {@link io.murmur.model.ring.Assignment}, which ones; {@link io.murmur.model.ring.Precedence}, in which order.
 *   <li>{@link io.murmur.model.ring.RingChange}: what may be asked of a ring; {@link io.murmur.model.ring.RingSteps}: from ring to ring
 *       while it is read and written, by way of a {@link io.murmur.model.ring.Transition}; {@link io.murmur.model.ring.Voters}: who
 *       decides.
 * </ul>
 */
@NullMarked
package io.murmur.model.ring;

import org.jspecify.annotations.NullMarked;

/**
 * Which nodes own which keys.
 *
 * <ul>
 *   <li>{@link Ring}: maps a slot to a partition and its owners; one immutable value per epoch. {@link Member} and
 *       {@link ClusterId} identify its nodes and its cluster.
 *   <li>{@link RingPlanner}: assigns partitions to members. For each region, {@code PartitionQuotas} decides how many
 *       partitions a node owns, {@code PartitionAssignment} which ones, and {@code OwnerOrdering} the order of the
 *       owners.
 *   <li>{@link RingChange}, {@link RingSteps}, {@link Transition}: how membership changes while the cluster serves
 *       requests. {@link Voters}: the members that decide on the next ring. {@link RingChangeRisks}: what a change
 *       would cost.
 *   <li>{@link CacheChange}, {@link CacheSteps}: how caches are created, altered and dropped. {@link Caches}: the
 *       caches that a node currently knows.
 * </ul>
 */
@NullMarked
package io.murmur.model.ring;

import org.jspecify.annotations.NullMarked;

/**
 * Decides which nodes a request uses. {@link io.murmur.quorum.plan.ReplicaPlan} lists the replicas of a partition,
 * {@link io.murmur.quorum.plan.QuorumRule} says how many of them a consistency level needs, and {@code QuorumRound}
 * counts their replies. {@link io.murmur.quorum.plan.ReplicaPlans} caches the plans and ranks the replicas by liveness
 * and latency. {@link io.murmur.quorum.plan.FallbackNodes} chooses the fallback nodes of a sloppy quorum.
 */
@NullMarked
package io.murmur.quorum.plan;

import org.jspecify.annotations.NullMarked;

package io.murmur.gossip;

import io.murmur.cluster.Network;
import io.murmur.cluster.Timers;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Environment of a {@link Gossiper}: all that it may touch.
 *
 * @param clock measures, and names the moment that generations are compared with
 * @param timers the control loop's
 * @param network the control loop's
 * @param random chooses whom to talk to
 * @param seeds the ids of the seeds that are known so far; they are talked to even when nothing was heard of them
 */
public record GossipEnvironment(
        Clock clock, Timers timers, Network network, RandomGenerator random, Supplier<List<NodeId>> seeds) {}

package io.murmur.gossip;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The external dependencies of a {@link Gossiper}.
 *
 * @param clock provides elapsed time, and the wall time that generations are compared with
 * @param timers the control loop's timers
 * @param network the control loop's network
 * @param random used to choose peers
 * @param seeds supplies the seed ids known so far; seeds are contacted even if their state is unknown
 */
public record GossipEnvironment(
        Clock clock, Timers timers, Network network, RandomGenerator random, Supplier<List<NodeId>> seeds) {}

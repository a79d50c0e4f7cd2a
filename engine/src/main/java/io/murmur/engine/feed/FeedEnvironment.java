package io.murmur.engine.feed;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies of the subscribers to change reports, which all run on the control thread.
 *
 * @param rings supplies this node's newest ring, or null if it has none yet
 * @param isDown tests whether a node is known to be down, so that its reply is not awaited
 */
public record FeedEnvironment(
        NodeId self,
        Clock clock,
        Timers timers,
        Network network,
        RandomGenerator random,
        Supplier<@Nullable Ring> rings,
        Predicate<NodeId> isDown,
        Caches caches) {}

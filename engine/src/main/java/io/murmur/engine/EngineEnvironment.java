package io.murmur.engine;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.Liveness;
import io.murmur.spi.Loop;
import io.murmur.spi.Network;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The external dependencies of an {@link Engine}: clock, disk, threads and network.
 *
 * @param log a single thread that appends to the commit log and syncs it
 * @param reads a thread pool for SSTable reads on the request path
 * @param background a thread pool for flushes, compactions and small files
 * @param hints a single thread for hint file I/O
 * @param shards the dependencies of each shard
 */
public record EngineEnvironment(
        Clock clock,
        Disk disk,
        Fatal fatal,
        Executor log,
        Executor reads,
        Executor background,
        Executor hints,
        List<ShardEnvironment> shards,
        ControlEnvironment control) {

    /**
     * The dependencies of one shard.
     *
     * @param network sends messages in order; replies must be passed to {@link Engine#receive}
     * @param liveness reports which nodes this shard can reach
     */
    public record ShardEnvironment(Loop loop, Network network, Liveness liveness, RandomGenerator random) {}

    /**
     * The dependencies of the control loop, which runs gossip and ring consensus.
     *
     * @param seeds returns the ids of the other seeds discovered so far
     * @param connected tests whether there is a connection to a node
     * @param ring supplies the ring externally, or null to agree on it through consensus
     */
    public record ControlEnvironment(
            Loop loop,
            Network network,
            RandomGenerator random,
            Supplier<List<NodeId>> seeds,
            Predicate<NodeId> connected,
            @Nullable Supplier<Ring> ring) {}
}

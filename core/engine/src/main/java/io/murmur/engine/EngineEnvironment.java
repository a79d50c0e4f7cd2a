package io.murmur.engine;

import io.murmur.cluster.Disk;
import io.murmur.cluster.Fatal;
import io.murmur.cluster.Liveness;
import io.murmur.cluster.Loop;
import io.murmur.cluster.Network;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * World of an {@link Engine}: all that it needs beside its settings.
 *
 * @param log one thread: appends to the commit log, and syncs it
 * @param reads several threads: of tables, for which somebody waits
 * @param background several threads: flushes, compactions, and small files
 * @param hints one thread: files of hints
 * @param shards one for each shard
 */
public record EngineEnvironment(
        Clock clock,
        Disk disk,
        Fatal fatal,
        Executor log,
        Executor reads,
        Executor background,
        Executor hints,
        List<OfShard> shards,
        OfControl control) {

    /**
     * World of one shard.
     *
     * @param network what it is handed leaves in order, and {@link Engine#receive} is told of what comes back
     * @param liveness whom this shard reaches
     */
    public record OfShard(Loop loop, Network network, Liveness liveness, RandomGenerator random) {}

    /**
     * World of what goes on once for the whole node: gossip and the ring.
     *
     * @param seeds ids of the other seeds met so far
     * @param connected whether a connection to a node stands
     * @param ring the cluster's ring where the nodes do not agree on one by themselves; null where they do
     */
    public record OfControl(
            Loop loop,
            Network network,
            RandomGenerator random,
            Supplier<List<NodeId>> seeds,
            Predicate<NodeId> connected,
            @Nullable Supplier<Ring> ring) {}
}

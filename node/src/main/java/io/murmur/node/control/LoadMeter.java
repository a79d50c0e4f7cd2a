package io.murmur.node.control;

import io.murmur.cluster.message.EndpointLoad;
import io.murmur.engine.EngineShard;
import io.murmur.engine.Latencies;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintShard;
import io.murmur.model.Clock;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.runtime.StoreCounters;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Measures this node's load since the previous measurement. Each caller needs its own instance, and measurements must
 * not overlap.
 */
public final class LoadMeter {

    private final List<EngineShard> shards;
    private final ReplicaStore store;
    private final Clock clock;
    private Latencies previous = new Latencies();
    private long previousNanos;

    public LoadMeter(List<EngineShard> shards, ReplicaStore store, Clock clock) {
        this.shards = shards;
        this.store = store;
        this.clock = clock;
        this.previousNanos = clock.monotonicNanos();
    }

    /** The statistics of one shard, collected on its event loop. */
    private record ShardLoad(Latencies latencies, long hints) {
        static ShardLoad of(EngineShard shard) {
            HintShard hints = shard.hints().hintStore();
            return new ShardLoad(
                    shard.latencies().snapshot(),
                    hints == null ? 0 : hints.statistics().get(HintCounter.QUEUED));
        }
    }

    /**
     * Measures the load since the previous call. The result's bootstrap progress is always 0. The future completes on a
     * shard's event loop.
     */
    public CompletableFuture<EndpointLoad> measure() {
        return EngineShard.queryAll(shards, ShardLoad::of).thenApply(this::load);
    }

    private synchronized EndpointLoad load(List<ShardLoad> parts) {
        Latencies all = new Latencies();
        parts.forEach(part -> all.add(part.latencies()));
        long now = clock.monotonicNanos();
        StoreCounters stored = store.counters();
        EndpointLoad load = load(
                all.since(previous),
                now - previousNanos,
                stored.tableBytes() + stored.memtableBytes(),
                parts.stream().mapToLong(ShardLoad::hints).sum());
        previous = all;
        previousNanos = now;
        return load;
    }

    /**
     * Computes the load that gossip publishes.
     *
     * @param recent the requests of the last {@code nanos} nanoseconds
     */
    static EndpointLoad load(Latencies recent, long nanos, long storedBytes, long hints) {
        long perSecond = nanos <= 0 ? 0 : Math.round(recent.requests() * 1e9 / nanos);
        return new EndpointLoad(storedBytes, perSecond, recent.quantileMicros(0.99), hints, 0);
    }
}

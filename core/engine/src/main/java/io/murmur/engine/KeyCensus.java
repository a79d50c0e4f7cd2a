package io.murmur.engine;

import io.murmur.cache.eviction.ShardSample;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimate of how many keys this node holds: each shard counts those of its first slots, and takes all its slots to hold as many, as their
 * keys are spread by a hash. With few keys that is all slots, and the count is exact. Always the same slots, so that the number does not
 * jump. From any thread.
 */
final class KeyCensus {

    /** Some thousand entries are about 2 % off. Somebody waits for the answer, so slots that hash tags have crowded are not counted to their end. */
    private static final ShardSample.Extent EXTENT = new ShardSample.Extent(0, 2048, 1 << 16);

    /** So long an answer is given again. */
    private static final long KEPT_NANOS = 1_000_000_000;

    private final NodeId self;
    private final Clock clock;
    private final List<EngineShard> shards;
    private final Supplier<@Nullable Ring> rings;
    private volatile @Nullable Taken last;

    private record Taken(long nanos, CompletableFuture<Map<String, KeyCount>> counts) {}

    /**
     * @param shards of this node
     * @param rings null while there is none
     */
    KeyCensus(NodeId self, Clock clock, List<EngineShard> shards, Supplier<@Nullable Ring> rings) {
        this.self = self;
        this.clock = clock;
        this.shards = shards;
        this.rings = rings;
    }

    /** Returns the counts of the caches that have keys, by name; completes on any loop. */
    CompletableFuture<Map<String, KeyCount>> counts() {
        long now = clock.monotonicNanos();
        Taken taken = last;
        if (taken == null || now - taken.nanos() >= KEPT_NANOS) {
            taken = new Taken(now, take());
            last = taken;
        }
        return taken.counts();
    }

    private CompletableFuture<Map<String, KeyCount>> take() {
        Ring ring = rings.get();
        if (ring == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        List<CompletableFuture<Map<String, KeyCount>>> ofShards =
                shards.stream().map(shard -> take(shard, ring)).toList();
        return CompletableFuture.allOf(ofShards.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Map<String, KeyCount> all = new HashMap<>();
                    ofShards.forEach(
                            one -> one.join().forEach((cache, count) -> all.merge(cache, count, KeyCount::plus)));
                    return all;
                });
    }

    private CompletableFuture<Map<String, KeyCount>> take(EngineShard shard, Ring ring) {
        CompletableFuture<Map<String, KeyCount>> counts = new CompletableFuture<>();
        shard.loop()
                .execute(() -> ShardSample.take(
                        shard.storage(),
                        clock,
                        shard.loop(),
                        ring,
                        partition -> partition % shards.size() == shard.index()
                                && ring.isOwner(self, partition, ring.replicas()),
                        name -> true,
                        EXTENT,
                        found -> counts.complete(found == null ? Map.of() : count(found))));
        return counts;
    }

    private Map<String, KeyCount> count(ShardSample.Found found) {
        Map<String, KeyCount> counts = new HashMap<>();
        found.byCache().forEach((cache, values) -> counts.put(cache, count(values, found.times())));
        return counts;
    }

    /** @param times how many values each of these stands for */
    private KeyCount count(List<ShardSample.Value> values, double times) {
        long now = clock.wallMillis();
        long bytes = 0;
        long expiring = 0;
        double lifeMillis = 0;
        for (ShardSample.Value value : values) {
            bytes += value.bytes();
            if (value.expiresAtMillis() != Cell.NEVER) {
                expiring++;
                lifeMillis += value.expiresAtMillis() - now;
            }
        }
        return new KeyCount(
                Math.round(values.size() * times),
                Math.round(bytes * times),
                Math.round(expiring * times),
                lifeMillis * times);
    }
}

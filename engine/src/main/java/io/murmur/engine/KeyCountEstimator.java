package io.murmur.engine;

import io.murmur.cache.eviction.ShardSample;
import io.murmur.cluster.atomic.PinnedCells;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.SystemCache;
import io.murmur.model.ring.Ring;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the number of keys on this node. Each shard counts the keys in its first slots and extrapolates, since
 * hashing spreads keys evenly. With few keys the sample covers all slots and the count is exact. The same slots are
 * sampled each time to keep the estimate stable. Thread-safe.
 */
final class KeyCountEstimator {

    /**
     * Sample size, for an error of about 2%. The upper limit bounds the latency when hash tags put very many keys in
     * one slot.
     */
    private static final ShardSample.Extent SAMPLE_SIZE = new ShardSample.Extent(0, 2048, 1 << 16);

    /** How long a result is cached. */
    private static final long RESULT_TTL_NANOS = 1_000_000_000;

    private final NodeId self;
    private final Clock clock;
    private final List<EngineShard> shards;
    private final Supplier<@Nullable Ring> rings;
    private volatile @Nullable CachedEstimate lastOfAllSlots;
    private volatile @Nullable CachedEstimate lastOfSomeSlots;

    private record CachedEstimate(
            long nanos, @Nullable BitSet slots, CompletableFuture<Map<String, KeyCount>> counts) {}

    /**
     * Creates an estimator for the given shards.
     *
     * @param rings supplies the current ring, or null if there is none yet
     */
    KeyCountEstimator(NodeId self, Clock clock, List<EngineShard> shards, Supplier<@Nullable Ring> rings) {
        this.self = self;
        this.clock = clock;
        this.shards = shards;
        this.rings = rings;
    }

    /** Returns the key count of each non-empty cache. The future may complete on any event loop. */
    CompletableFuture<Map<String, KeyCount>> counts() {
        CachedEstimate estimate = refreshed(lastOfAllSlots, null);
        lastOfAllSlots = estimate;
        return estimate.counts();
    }

    /** Like {@link #counts()}, for the partitions that consist of the given slots. */
    CompletableFuture<Map<String, KeyCount>> counts(BitSet slots) {
        CachedEstimate estimate = refreshed(lastOfSomeSlots, slots);
        lastOfSomeSlots = estimate;
        return estimate.counts();
    }

    private CachedEstimate refreshed(@Nullable CachedEstimate cached, @Nullable BitSet slots) {
        long now = clock.monotonicNanos();
        return cached == null || now - cached.nanos() >= RESULT_TTL_NANOS || !Objects.equals(cached.slots(), slots)
                ? new CachedEstimate(now, slots, estimate(slots))
                : cached;
    }

    private CompletableFuture<Map<String, KeyCount>> estimate(@Nullable BitSet slots) {
        Ring ring = rings.get();
        if (ring == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        List<CompletableFuture<Map<String, KeyCount>>> perShard =
                shards.stream().map(shard -> estimate(shard, ring, slots)).toList();
        return CompletableFuture.allOf(perShard.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Map<String, KeyCount> all = new HashMap<>();
                    perShard.forEach(shardCounts ->
                            shardCounts.join().forEach((cache, count) -> all.merge(cache, count, KeyCount::plus)));
                    return all;
                });
    }

    private CompletableFuture<Map<String, KeyCount>> estimate(EngineShard shard, Ring ring, @Nullable BitSet slots) {
        CompletableFuture<Map<String, KeyCount>> counts = new CompletableFuture<>();
        shard.loop()
                .execute(() -> ShardSample.take(
                        shard.storage(),
                        clock,
                        shard.loop(),
                        ring,
                        partition -> partition % shards.size() == shard.index()
                                && ring.isOwner(self, partition, ring.replicas())
                                && (slots == null || slots.get(ring.firstSlot(partition))),
                        name -> !SystemCache.is(name),
                        PinnedCells::isPinned,
                        SAMPLE_SIZE,
                        found -> counts.complete(found == null ? Map.of() : count(found))));
        return counts;
    }

    private Map<String, KeyCount> count(ShardSample.Result found) {
        Map<String, KeyCount> counts = new HashMap<>();
        found.byCache()
                .forEach((cache, values) ->
                        counts.put(cache, count(values, found.scale(), Set.copyOf(found.largeRoots()))));
        return counts;
    }

    /**
     * Estimates the shard's key count from a sample.
     *
     * @param scale the factor that scales the sample up to the whole shard
     * @param largeRoots collections whose size is not scaled
     */
    private KeyCount count(List<ShardSample.Value> values, double scale, Set<ShardSample.Value> largeRoots) {
        long now = clock.wallMillis();
        long bytes = 0;
        long expiring = 0;
        double totalTtlMillis = 0;
        for (ShardSample.Value value : values) {
            bytes += largeRoots.contains(value) ? Math.round(value.bytes() / scale) : value.bytes();
            if (value.expiresAtMillis() != Cell.NEVER) {
                expiring++;
                totalTtlMillis += value.expiresAtMillis() - now;
            }
        }
        return new KeyCount(
                Math.round(values.size() * scale),
                Math.round(bytes * scale),
                Math.round(expiring * scale),
                totalTtlMillis * scale);
    }
}

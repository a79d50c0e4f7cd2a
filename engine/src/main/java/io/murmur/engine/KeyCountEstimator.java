package io.murmur.engine;

import io.murmur.engine.size.KeyCount;
import io.murmur.model.Clock;
import io.murmur.model.FutureLists;
import io.murmur.model.ring.Ring;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Adds up the shards' key counts, and caches the result briefly. Thread-safe. */
final class KeyCountEstimator {

    /** How long a result is cached. */
    private static final long RESULT_TTL_NANOS = 1_000_000_000;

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
    KeyCountEstimator(Clock clock, List<EngineShard> shards, Supplier<@Nullable Ring> rings) {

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
        if (rings.get() == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        List<CompletableFuture<Map<String, KeyCount>>> perShard = shards.stream()
                .map(shard -> CompletableFuture.supplyAsync(
                                () -> shard.cache().sizes().count(slot -> slots == null || slots.get(slot)),
                                shard.loop())
                        .thenCompose(counts -> counts))
                .toList();
        return FutureLists.allAsList(perShard).thenApply(results -> {
            Map<String, KeyCount> all = new HashMap<>();
            results.forEach(counts -> counts.forEach((cache, count) -> all.merge(cache, count, KeyCount::plus)));
            all.values().removeIf(KeyCount.NONE::equals);
            return all;
        });
    }
}

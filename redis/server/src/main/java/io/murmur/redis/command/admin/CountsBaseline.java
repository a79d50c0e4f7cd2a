package io.murmur.redis.command.admin;

import com.google.common.collect.Maps;
import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.NodeInfo.Usage;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Stores the cache counters as of the last CONFIG RESETSTAT, for INFO to subtract. The shards' counters are not reset,
 * because metrics also use them. Thread-safe.
 */
final class CountsBaseline {

    private final Supplier<CompletableFuture<Map<String, Usage>>> usage;
    private final AtomicReference<Map<String, CacheCounts>> baseline = new AtomicReference<>(Map.of());

    /**
     * Creates a baseline of zero.
     *
     * @param usage collects each cache's usage statistics from the shards
     */
    CountsBaseline(Supplier<CompletableFuture<Map<String, Usage>>> usage) {
        this.usage = usage;
    }

    /** Sets the baseline to the shards' current counters. */
    CompletableFuture<Void> reset() {
        return counts().thenAccept(baseline::set);
    }

    /** Returns each cache's counts since the last reset. Counts are never negative. */
    CompletableFuture<Map<String, CacheCounts>> sinceReset() {
        // Read the baseline before querying the shards, so that a lower count can only mean a restarted counter.
        Map<String, CacheCounts> before = baseline.get();
        return counts().thenApply(now -> {
            Map<String, CacheCounts> valid = new HashMap<>();
            Map<String, CacheCounts> since = new HashMap<>();
            now.forEach((cache, counts) -> {
                CacheCounts base = before.getOrDefault(cache, CacheCounts.NONE).asBaselineFor(counts);
                valid.put(cache, base);
                since.put(cache, counts.minus(base));
            });
            baseline.compareAndSet(before, valid);
            return since;
        });
    }

    private CompletableFuture<Map<String, CacheCounts>> counts() {
        return usage.get().thenApply(all -> new HashMap<>(Maps.transformValues(all, use -> use.counts())));
    }
}

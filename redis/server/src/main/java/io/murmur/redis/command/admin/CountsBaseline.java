package io.murmur.redis.command.admin;

import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.NodeFacts.Usage;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Counts of the caches at the last CONFIG RESETSTAT. INFO subtracts them; the shards' own counters go on, since the metrics show those. Callable from
 * any thread.
 */
final class CountsBaseline {

    private final Supplier<CompletableFuture<Map<String, Usage>>> uses;
    private final AtomicReference<Map<String, CacheCounts>> baseline = new AtomicReference<>(Map.of());

    /** @param uses asks the shards how each cache has been used */
    CountsBaseline(Supplier<CompletableFuture<Map<String, Usage>>> uses) {
        this.uses = uses;
    }

    /** Counts anew from the moment at which the shards answer. */
    CompletableFuture<Void> reset() {
        return counts().thenAccept(baseline::set);
    }

    /** Returns by cache what was counted since the last reset; never a negative number. */
    CompletableFuture<Map<String, CacheCounts>> sinceReset() {
        // Read before the shards are asked, so that a smaller count can only be of a counter that has begun again.
        Map<String, CacheCounts> before = baseline.get();
        return counts().thenApply(now -> {
            Map<String, CacheCounts> valid = new HashMap<>();
            Map<String, CacheCounts> since = new HashMap<>();
            now.forEach((cache, counts) -> {
                CacheCounts base = before.getOrDefault(cache, CacheCounts.NONE).stillIn(counts);
                valid.put(cache, base);
                since.put(cache, counts.minus(base));
            });
            baseline.compareAndSet(before, valid);
            return since;
        });
    }

    private CompletableFuture<Map<String, CacheCounts>> counts() {
        return uses.get().thenApply(all -> {
            Map<String, CacheCounts> counts = new HashMap<>();
            all.forEach((cache, use) -> counts.put(cache, use.counts()));
            return counts;
        });
    }
}

package io.murmur.cache.eviction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ReservedKey;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Counts the hits and misses of each cache on one shard, and feeds the {@link BudgetForecast}s. Not thread-safe. */
final class HitCounters {

    private final Map<String, Hits> hits = new HashMap<>();

    private Hits last = new Hits("");

    /** Reads of one cache. */
    private static final class Hits {
        final String cache;
        long found;
        long missed;
        long expired;

        @Nullable
        BudgetForecast forecast;

        Hits(String cache) {
            this.cache = cache;
        }
    }

    /** Counts a key that has been read. */
    void read(Key key, boolean isFound) {
        if (ReservedKey.is(key)) {
            return;
        }
        Hits ofCache = hits(key);
        if (ofCache.forecast != null) {
            ofCache.forecast.read(key, isFound);
        }
        if (isFound) {
            ofCache.found++;
        } else {
            ofCache.missed++;
        }
    }

    /** Takes note of the cell that a miss has met, before the {@link #read} is counted: one that is a value has expired. */
    void missed(Key key, @Nullable Cell met) {
        if (met == null || Cell.isGhost(met) || ReservedKey.is(key)) {
            return;
        }
        Hits ofCache = hits(key);
        if (met instanceof Cell.Live) {
            ofCache.expired++;
        }
        // The tombstone of nobody is that of a mark which evicts.
        if (ofCache.forecast != null && !met.version().isOfNobody()) {
            ofCache.forecast.gone(key);
        }
    }

    /** Takes note of a key that is being written. */
    void written(Key key) {
        Hits ofCache = hits(key);
        if (ofCache.forecast != null) {
            ofCache.forecast.written(key);
        }
    }

    /** Most calls are of the cache of the one before. */
    private Hits hits(Key key) {
        if (!last.cache.equals(key.cache())) {
            last = hits.computeIfAbsent(key.cache(), Hits::new);
        }
        return last;
    }

    /** Tells for how many entries a cache's budget has room. */
    void budget(String cache, double entries) {
        Hits ofCache = hits.computeIfAbsent(cache, Hits::new);
        if (ofCache.forecast == null) {
            ofCache.forecast = new BudgetForecast(entries);
        } else {
            ofCache.forecast.resize(entries);
        }
    }

    /** Forgets all caches but these, and the forecasts of those that have no budget: a cache that is made anew begins at 0. */
    void retain(Set<String> caches, Set<String> bounded) {
        hits.keySet().retainAll(caches);
        last = new Hits("");
        for (Hits ofCache : hits.values()) {
            if (!bounded.contains(ofCache.cache)) {
                ofCache.forecast = null;
            }
        }
    }

    /** Returns by cache how many keys were read, and found or not. */
    Map<String, CacheUse> hits() {
        return hits.values().stream()
                .collect(Collectors.toMap(
                        one -> one.cache,
                        one -> new CacheUse(
                                one.found,
                                one.missed,
                                one.expired,
                                0,
                                0,
                                0,
                                0,
                                one.forecast == null ? CacheUse.Forecast.NONE : one.forecast.result())));
    }
}

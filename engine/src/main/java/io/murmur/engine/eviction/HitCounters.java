package io.murmur.engine.eviction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Counts the hits and misses of each cache on one shard, and feeds the {@link HitRatioForecast}s. Not thread-safe. */
final class HitCounters {

    private final Map<String, Hits> hits = new HashMap<>();

    private Hits last = new Hits("");

    /** Read statistics of one cache. */
    private static final class Hits {
        final String cache;
        long found;
        long missed;
        long expired;

        @Nullable
        HitRatioForecast forecast;

        Hits(String cache) {
            this.cache = cache;
        }
    }

    void recordRead(Key key, boolean isHit) {
        if (!key.isEntry()) {
            return;
        }
        Hits stats = hits(key);
        if (stats.forecast != null) {
            stats.forecast.recordRead(key, isHit);
        }
        if (isHit) {
            stats.found++;
        } else {
            stats.missed++;
        }
    }

    /**
     * Records a miss that expiry or a deletion has caused, given the cell that the read found. Call this before {@link #recordRead}.
     */
    void missed(Key key, @Nullable Cell cell) {
        if (cell == null || Cell.isEvictionTombstone(cell) || !key.isEntry()) {
            return;
        }
        Hits stats = hits(key);
        // A tombstone with a synthetic version comes from an eviction, not from a deletion.
        if (stats.forecast != null && !cell.version().isSynthetic()) {
            stats.forecast.recordRemoval(key);
        }
    }

    void recordExpiry(Key key) {
        if (key.isEntry()) {
            hits(key).expired++;
        }
    }

    void recordWrite(Key key) {
        Hits stats = hits(key);
        if (stats.forecast != null) {
            stats.forecast.recordWrite(key);
        }
    }

    /**
     * Returns the statistics of the key's cache. Remembers the last result, since consecutive requests usually share a
     * cache.
     */
    private Hits hits(Key key) {
        if (!last.cache.equals(key.cache())) {
            last = hits.computeIfAbsent(key.cache(), Hits::new);
        }
        return last;
    }

    /** Sets the number of entries that fit within a cache's size limit. */
    void setCapacity(String cache, double entries) {
        Hits stats = hits.computeIfAbsent(cache, Hits::new);
        if (stats.forecast == null) {
            stats.forecast = new HitRatioForecast(entries);
        } else {
            stats.forecast.resize(entries);
        }
    }

    /**
     * Discards the statistics of dropped caches, so that a recreated cache starts at zero. Also discards the hit ratio
     * forecast of each cache that has no size limit.
     *
     * @param caches the names of all existing caches
     * @param bounded the names of the caches that have a size limit
     */
    void retain(Set<String> caches, Set<String> bounded) {
        hits.keySet().retainAll(caches);
        last = new Hits("");
        for (Hits stats : hits.values()) {
            if (!bounded.contains(stats.cache)) {
                stats.forecast = null;
            }
        }
    }

    /** Returns the hit and miss counts by cache name. */
    Map<String, CacheUsage> hits() {
        return hits.values().stream()
                .filter(stats -> !SystemCache.is(stats.cache))
                .collect(Collectors.toMap(
                        stats -> stats.cache,
                        stats -> new CacheUsage(
                                stats.found,
                                stats.missed,
                                stats.expired,
                                0,
                                0,
                                0,
                                0,
                                stats.forecast == null ? CacheUsage.Forecast.NONE : stats.forecast.result())));
    }
}

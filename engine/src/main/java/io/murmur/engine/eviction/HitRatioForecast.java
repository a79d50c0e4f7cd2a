package io.murmur.engine.eviction;

import io.murmur.model.Key;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Estimates a cache's hit ratio at half and at twice its size limit. Accesses to a hash-sampled subset of the keys are
 * replayed on two key-only LRU caches, scaled down by the sampling rate (Waldspurger, Saemundsson, Ahmad, Park: Cache
 * Modeling and Optimization using Miniature Simulations, USENIX ATC 2017). Confined to the shard's thread.
 */
final class HitRatioForecast {

    /** Minimum scaled-down capacity for a meaningful estimate. Smaller caches are simulated with all their keys. */
    private static final int MIN_SAMPLED_KEYS = 1000;

    /**
     * Factor by which the capacity must change before the sampling rate does, since newly sampled keys have no history.
     */
    private static final int RESAMPLE_FACTOR = 4;

    private int samplingInterval = 1;
    private final RecentKeys half = new RecentKeys();
    private final RecentKeys twice = new RecentKeys();
    private long reads;

    /** A simulated LRU cache of key hashes. */
    private static final class RecentKeys extends LinkedHashMap<Long, Boolean> {
        private static final long serialVersionUID = 1L;

        private double capacity;
        private long hits;

        RecentKeys() {
            super(16, 0.75f, true);
        }

        /** Simulates a read. If the real cache had the value, a simulated miss is assumed to load it. */
        void recordRead(long hash, boolean isFound) {
            if ((isFound ? put(hash, true) : get(hash)) != null) {
                hits++;
            }
        }

        void resize(double keys) {
            capacity = keys;
            while (size() > capacity) {
                pollFirstEntry();
            }
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Boolean> eldest) {
            return size() > capacity;
        }
    }

    /**
     * Creates a forecast with no recorded accesses.
     *
     * @param entries number of entries that fit within the size limit
     */
    HitRatioForecast(double entries) {
        resize(entries);
    }

    /** Updates the number of entries that fit within the size limit. */
    void resize(double entries) {
        int idealInterval = Integer.highestOneBit((int) Math.clamp(entries / MIN_SAMPLED_KEYS, 1, 1 << 20));
        if (twice.isEmpty()
                || idealInterval >= RESAMPLE_FACTOR * samplingInterval
                || RESAMPLE_FACTOR * idealInterval <= samplingInterval) {
            samplingInterval = idealInterval;
            half.keySet().removeIf(hash -> !isSampled(hash));
            twice.keySet().removeIf(hash -> !isSampled(hash));
        }
        half.resize(entries / samplingInterval / 2);
        twice.resize(entries / samplingInterval * 2);
    }

    /** Records a read, and whether it was a hit in the real cache. */
    void recordRead(Key key, boolean isFound) {
        long hash = hash(key);
        if (isSampled(hash)) {
            reads++;
            half.recordRead(hash, isFound);
            twice.recordRead(hash, isFound);
        }
    }

    /** Records that a value was deleted or has expired, so that reading it is a miss at any size limit. */
    void recordRemoval(Key key) {
        half.remove(hash(key));
        twice.remove(hash(key));
    }

    /** Records a write, which inserts the key into both simulated caches. */
    void recordWrite(Key key) {
        long hash = hash(key);
        if (isSampled(hash)) {
            half.put(hash, true);
            twice.put(hash, true);
        }
    }

    private static long hash(Key key) {
        long mixed = (key.hashCode() + 1L) * 0x9E3779B97F4A7C15L;
        return mixed ^ (mixed >>> 32);
    }

    private boolean isSampled(long hash) {
        return (hash & (samplingInterval - 1)) == 0;
    }

    CacheUsage.Forecast result() {
        return new CacheUsage.Forecast(reads, half.hits, twice.hits);
    }
}

package io.murmur.cache.eviction;

import io.murmur.model.Key;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Forecast of the hits that a cache would have with half and with twice its budget: the reads and writes of some keys, chosen by their hashes, go through two small caches of
 * keys alone, which are as much smaller as there are fewer keys (Waldspurger, Saemundsson, Ahmad, Park: Cache Modeling and Optimization using Miniature Simulations,
 * USENIX ATC 2017). On the shard's thread.
 */
final class BudgetForecast {

    /** So many keys the small cache of the whole budget has at least, if the budget has as many: fewer say little. */
    private static final int ENOUGH = 1000;

    /** By so much the number of entries may change before other keys are chosen: these begin without a past. */
    private static final int LEEWAY = 4;

    private int oneOf = 1;
    private final RecentKeys half = new RecentKeys();
    private final RecentKeys twice = new RecentKeys();
    private long reads;

    /** Keys that were read or written last. */
    private static final class RecentKeys extends LinkedHashMap<Long, Boolean> {
        private static final long serialVersionUID = 1L;

        private double capacity;
        private long hits;

        RecentKeys() {
            super(16, 0.75f, true);
        }

        /** A value that the real cache has found would have been loaded by who misses it here. */
        void read(long hash, boolean isFound) {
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

    /** @param entries that the budget has room for */
    BudgetForecast(double entries) {
        resize(entries);
    }

    /** Goes by another number of entries that the budget has room for. */
    void resize(double entries) {
        int fitting = Integer.highestOneBit((int) Math.clamp(entries / ENOUGH, 1, 1 << 20));
        if (twice.isEmpty() || fitting >= LEEWAY * oneOf || LEEWAY * fitting <= oneOf) {
            oneOf = fitting;
            half.keySet().removeIf(hash -> !isChosen(hash));
            twice.keySet().removeIf(hash -> !isChosen(hash));
        }
        half.resize(entries / oneOf / 2);
        twice.resize(entries / oneOf * 2);
    }

    /** Takes note that a key was read, and whether the real cache had a value. */
    void read(Key key, boolean isFound) {
        long hash = hash(key);
        if (isChosen(hash)) {
            reads++;
            half.read(hash, isFound);
            twice.read(hash, isFound);
        }
    }

    /** Takes note that a key's value was deleted or has expired: no budget would have kept it. */
    void gone(Key key) {
        half.remove(hash(key));
        twice.remove(hash(key));
    }

    /** Takes note that a key was written: whoever reads it next finds it. */
    void written(Key key) {
        long hash = hash(key);
        if (isChosen(hash)) {
            half.put(hash, true);
            twice.put(hash, true);
        }
    }

    private static long hash(Key key) {
        long mixed = (key.hashCode() + 1L) * 0x9E3779B97F4A7C15L;
        return mixed ^ (mixed >>> 32);
    }

    private boolean isChosen(long hash) {
        return (hash & (oneOf - 1)) == 0;
    }

    /** Returns what it has come to. */
    CacheUse.Forecast result() {
        return new CacheUse.Forecast(reads, half.hits, twice.hits);
    }
}

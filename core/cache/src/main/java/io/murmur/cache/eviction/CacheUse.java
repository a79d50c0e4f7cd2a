package io.murmur.cache.eviction;

/**
 * Use of a cache, since this node has started.
 *
 * @param hits keys that were read through this node, and found
 * @param misses keys that were read through it, and not found
 * @param expired those of the misses that found a value whose time to live was over
 * @param entries values that it holds now, about; 0 where the cache has no budget
 * @param bytes of them, as {@link io.murmur.model.CacheBudget#bytesOf} counts them
 * @param evicted values that it has evicted, on all their owners, about
 * @param evictedAgeMillis how old those were that were evicted last: so long a value stays that nobody reads; 0 when none was
 * @param forecast what another budget would change
 */
public record CacheUse(
        long hits,
        long misses,
        long expired,
        long entries,
        long bytes,
        long evicted,
        long evictedAgeMillis,
        Forecast forecast) {

    public static final CacheUse NONE = new CacheUse(0, 0, 0, 0, 0, 0, 0, Forecast.NONE);

    /**
     * Hits of some reads, with other budgets.
     *
     * @param reads of keys that were chosen for it
     * @param hitsOfHalf how many of them would have found a value with half the budget
     * @param hitsOfTwice the same with twice the budget
     */
    public record Forecast(long reads, long hitsOfHalf, long hitsOfTwice) {

        /** Of a cache without a budget. */
        public static final Forecast NONE = new Forecast(0, 0, 0);

        private Forecast plus(Forecast other) {
            return new Forecast(reads + other.reads, hitsOfHalf + other.hitsOfHalf, hitsOfTwice + other.hitsOfTwice);
        }
    }

    /** Returns the use of two shards together. */
    public CacheUse plus(CacheUse other) {
        return new CacheUse(
                hits + other.hits,
                misses + other.misses,
                expired + other.expired,
                entries + other.entries,
                bytes + other.bytes,
                evicted + other.evicted,
                Math.max(evictedAgeMillis, other.evictedAgeMillis),
                forecast.plus(other.forecast));
    }
}

package io.murmur.engine.eviction;

/**
 * Usage statistics of a cache since this node started.
 *
 * @param hits reads through this node that found a value
 * @param misses reads through this node that found no value
 * @param expired expiries with an event, and misses caused by another expiry
 * @param entries estimated number of values on this node; 0 if the cache has no size limit
 * @param bytes estimated size of these values, as counted by {@link io.murmur.model.CacheSizeLimit#bytesOf}
 * @param evicted estimated number of values that this node has evicted from all their replicas
 * @param evictedAgeMillis age of the last evicted values, which is how long an unread value survives; 0 if none was
 *     evicted
 * @param forecast estimated hits at other size limits
 */
public record CacheUsage(
        long hits,
        long misses,
        long expired,
        long entries,
        long bytes,
        long evicted,
        long evictedAgeMillis,
        Forecast forecast) {

    public static final CacheUsage NONE = new CacheUsage(0, 0, 0, 0, 0, 0, 0, Forecast.NONE);

    /**
     * Simulated hits at other size limits.
     *
     * @param reads number of sampled reads
     * @param hitsOfHalf sampled reads that would have been hits at half the size limit
     * @param hitsOfTwice sampled reads that would have been hits at twice the size limit
     */
    public record Forecast(long reads, long hitsOfHalf, long hitsOfTwice) {

        /** The empty forecast of a cache without a size limit. */
        public static final Forecast NONE = new Forecast(0, 0, 0);

        private Forecast plus(Forecast other) {
            return new Forecast(reads + other.reads, hitsOfHalf + other.hitsOfHalf, hitsOfTwice + other.hitsOfTwice);
        }
    }

    /** Returns the combined statistics of two shards. */
    public CacheUsage plus(CacheUsage other) {
        return new CacheUsage(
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

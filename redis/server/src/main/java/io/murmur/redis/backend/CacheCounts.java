package io.murmur.redis.backend;

/** The per-cache counters that {@code INFO} reports and {@code CONFIG RESETSTAT} resets. */
public record CacheCounts(long hits, long misses, long expired, long evicted) {

    public static final CacheCounts NONE = new CacheCounts(0, 0, 0, 0);

    public CacheCounts plus(CacheCounts other) {
        return new CacheCounts(
                hits + other.hits, misses + other.misses, expired + other.expired, evicted + other.evicted);
    }

    public CacheCounts minus(CacheCounts other) {
        return new CacheCounts(
                hits - other.hits, misses - other.misses, expired - other.expired, evicted - other.evicted);
    }

    /**
     * Returns the counts to subtract from a later reading. They equal these counts, except that a counter that is lower
     * in {@code later} has been restarted and gets a baseline of 0.
     */
    public CacheCounts asBaselineFor(CacheCounts later) {
        return new CacheCounts(
                hits > later.hits ? 0 : hits,
                misses > later.misses ? 0 : misses,
                expired > later.expired ? 0 : expired,
                evicted > later.evicted ? 0 : evicted);
    }
}

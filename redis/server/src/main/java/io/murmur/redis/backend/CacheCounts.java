package io.murmur.redis.backend;

/** Counts of one cache that INFO tells, and that CONFIG RESETSTAT begins anew. */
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

    /** Returns these counts, with 0 for each that is greater than the later one: that counter has begun again. */
    public CacheCounts stillIn(CacheCounts later) {
        return new CacheCounts(
                hits > later.hits ? 0 : hits,
                misses > later.misses ? 0 : misses,
                expired > later.expired ? 0 : expired,
                evicted > later.evicted ? 0 : evicted);
    }
}

package io.murmur.node.redis.server;

import io.murmur.cache.eviction.CacheUse;

/** Counts of one cache that INFO tells, and that CONFIG RESETSTAT begins anew. */
record CacheCounts(long hits, long misses, long expired, long evicted) {

    static final CacheCounts NONE = new CacheCounts(0, 0, 0, 0);

    static CacheCounts of(CacheUse use) {
        return new CacheCounts(use.hits(), use.misses(), use.expired(), use.evicted());
    }

    CacheCounts plus(CacheCounts other) {
        return new CacheCounts(
                hits + other.hits, misses + other.misses, expired + other.expired, evicted + other.evicted);
    }

    CacheCounts minus(CacheCounts other) {
        return new CacheCounts(
                hits - other.hits, misses - other.misses, expired - other.expired, evicted - other.evicted);
    }

    /** Returns these counts, with 0 for each that is greater than the later one: that counter has begun again. */
    CacheCounts stillIn(CacheCounts later) {
        return new CacheCounts(
                hits > later.hits ? 0 : hits,
                misses > later.misses ? 0 : misses,
                expired > later.expired ? 0 : expired,
                evicted > later.evicted ? 0 : evicted);
    }
}

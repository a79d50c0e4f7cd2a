package io.murmur.model;

/**
 * The keys of one cache in the slots {@code firstSlot..lastSlot}.
 *
 * @param cache the cache name as in {@link Key#cache}, so a cache's {@link RangeTombstone}s form a separate range
 */
public record CacheRange(String cache, int firstSlot, int lastSlot) {

    /** Returns whether the range consists of range tombstones. */
    public boolean holdsRangeTombstones() {
        return !cache.equals(RangeTombstone.cacheOf(cache));
    }
}

package io.murmur.model;

/**
 * The keys of one cache in the slots {@code firstSlot..lastSlot}.
 *
 * @param cache the cache name as in {@link Key#cache}, so a cache's {@link ClearMark}s form a separate range
 */
public record CacheRange(String cache, int firstSlot, int lastSlot) {

    /** Returns whether the range consists of clear marks. */
    public boolean holdsClearMarks() {
        return !cache.equals(ClearMark.cacheOf(cache));
    }
}

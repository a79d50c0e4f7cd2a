package io.murmur.client;

/** The statistics of one {@link NearCache} instance since it was created. Immutable. */
public interface NearCacheStats {

    /** Returns the number of lookups that were served from this process, including cached empty results. */
    long hitCount();

    /**
     * Returns the number of lookups that had to read the underlying cache. An unsuccessful
     * {@link NearCache#getIfPresent} does not count, because it is usually followed by such a lookup.
     */
    long missCount();

    /** Returns the fraction of lookups that were hits, from 0 to 1, or 1 if there were no lookups. */
    double hitRate();

    /** Returns the number of local copies that a lookup discarded because their key had changed. */
    long invalidationCount();

    /** Returns the number of keys that were read again in the background. */
    long refreshCount();

    /** Returns the number of local copies that were evicted because of the size limit. */
    long evictionCount();

    /** Returns the approximate number of local copies, including outdated ones that have not been discarded yet. */
    long estimatedSize();
}

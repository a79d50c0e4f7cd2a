package io.murmur.simulation;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;

/** Creates the settings of caches that evict. */
public final class BoundedCaches {

    private BoundedCaches() {}

    /** Returns a copy of a cache's settings with a different size limit. */
    public static CacheSettings withSizeLimit(CacheSettings cache, CacheSizeLimit limit) {
        return new CacheSettings(
                cache.name(),
                cache.replicas(),
                cache.chosenReadLevel(),
                cache.chosenWriteLevel(),
                cache.durability(),
                cache.timeToLive(),
                limit,
                cache.events(),
                cache.isCompressed(),
                cache.hasReadLeases(),
                cache.idleSeconds());
    }
}

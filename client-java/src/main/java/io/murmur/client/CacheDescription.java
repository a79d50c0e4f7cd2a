package io.murmur.client;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The settings of a cache, as reported by one node. See {@link MurmurClient#listCaches}.
 *
 * @param replicas the number of replicas of each key in each region
 * @param readLevel the default consistency level of reads
 * @param writeLevel the default consistency level of writes
 * @param timeToLive the default TTL; empty if values do not expire by default
 * @param maxBytes the cache's size limit per node, in bytes; empty if it has none
 * @param maxEntries the maximum number of entries per node; empty if unlimited
 * @param eviction the eviction policy; empty if a full cache rejects writes instead of evicting
 */
public record CacheDescription(
        String name,
        int replicas,
        ConsistencyLevel readLevel,
        ConsistencyLevel writeLevel,
        Optional<Duration> timeToLive,
        OptionalLong maxBytes,
        OptionalLong maxEntries,
        Optional<CacheOptions.Eviction> eviction) {

    static CacheDescription of(CacheSettings cache) {
        CacheSizeLimit sizeLimit = cache.sizeLimit();
        return new CacheDescription(
                cache.name(),
                cache.replicas(),
                new ConsistencyLevel(cache.readLevel()),
                new ConsistencyLevel(cache.writeLevel()),
                Optional.ofNullable(cache.timeToLive()),
                limit(sizeLimit.maxBytes()),
                limit(sizeLimit.maxEntries()),
                eviction(sizeLimit.eviction()));
    }

    private static OptionalLong limit(long max) {
        return max == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(max);
    }

    private static Optional<CacheOptions.Eviction> eviction(CacheSizeLimit.Eviction eviction) {
        return switch (eviction) {
            case LFU -> Optional.of(CacheOptions.Eviction.LFU);
            case LRU -> Optional.of(CacheOptions.Eviction.LRU);
            case TTL -> Optional.of(CacheOptions.Eviction.TTL);
            case NONE -> Optional.empty();
        };
    }
}

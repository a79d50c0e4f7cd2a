package io.murmur.client;

import io.murmur.model.CacheBudget;
import io.murmur.model.CacheSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Settings that a cache has, as one node knows them ({@link MurmurClient#listCaches}).
 *
 * @param replicas copies of each value in each region
 * @param readLevel of reads that say nothing else
 * @param writeLevel of writes that say nothing else
 * @param timeToLive of values whose write says nothing else; empty when they do not expire
 * @param maxBytes how many bytes of the cache each node may hold; empty when the cache has no such bound of its own
 * @param maxEntries how many values of the cache each node may hold; empty for no bound
 * @param eviction which values go past a bound; empty when none go, and writes are refused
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
        CacheBudget budget = cache.budget();
        return new CacheDescription(
                cache.name(),
                cache.replicas(),
                new ConsistencyLevel(cache.readLevel()),
                new ConsistencyLevel(cache.writeLevel()),
                Optional.ofNullable(cache.timeToLive()),
                bound(budget.maxBytes()),
                bound(budget.maxEntries()),
                eviction(budget.eviction()));
    }

    private static OptionalLong bound(long most) {
        return most == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(most);
    }

    private static Optional<CacheOptions.Eviction> eviction(CacheBudget.Eviction eviction) {
        return switch (eviction) {
            case LFU -> Optional.of(CacheOptions.Eviction.LFU);
            case LRU -> Optional.of(CacheOptions.Eviction.LRU);
            case TTL -> Optional.of(CacheOptions.Eviction.TTL);
            case NONE -> Optional.empty();
        };
    }
}

package io.murmur.spring;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import io.murmur.client.NearCacheStats;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Registers Micrometer meters for the client and for each cache, using the standard cache meter names. */
final class CacheMeters implements MeterBinder {

    /** The cache manager; null if the application defines its own. */
    private final @Nullable MurmurCacheManager caches;

    private final MurmurClient client;

    CacheMeters(@Nullable MurmurCacheManager caches, MurmurClient client) {
        this.caches = caches;
        this.client = client;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        Gauge.builder("murmur.client.connected.nodes", client, MurmurClient::connectedNodeCount)
                .description("Nodes that the client is connected to")
                .register(registry);
        FunctionCounter.builder("murmur.client.retries", client, MurmurClient::retryCount)
                .description("Number of request retries")
                .register(registry);
        if (caches != null) {
            caches.onEachCache(cache -> bind(cache, registry));
        }
    }

    private static void bind(SpringCache cache, MeterRegistry registry) {
        gets(cache, "hit", SpringCache::hits, registry);
        gets(cache, "miss", SpringCache::misses, registry);
        counter(cache, "cache.puts", SpringCache::puts)
                .description("Values that were put into the cache")
                .register(registry);
        NearCache<?, ?> near = cache.near();
        if (near != null) {
            bind(near, Tags.of("cache", cache.getName()), registry);
        }
    }

    private static void bind(NearCache<?, ?> near, Tags tags, MeterRegistry registry) {
        NearCounters counters = new NearCounters(near, registry);
        counters.add("gets", tags.and("result", "hit"), "Near-cache lookups", NearCacheStats::hitCount);
        counters.add("gets", tags.and("result", "miss"), "Near-cache lookups", NearCacheStats::missCount);
        counters.add("invalidations", tags, "Copies discarded after a change", NearCacheStats::invalidationCount);
        counters.add("refreshes", tags, "Keys read again in the background", NearCacheStats::refreshCount);
        counters.add("evictions", tags, "Copies evicted by the size limit", NearCacheStats::evictionCount);
        Gauge.builder("murmur.near.size", near, cache -> cache.stats().estimatedSize())
                .description("Approximate number of local copies")
                .tags(tags)
                .register(registry);
    }

    private record NearCounters(NearCache<?, ?> near, MeterRegistry registry) {

        void add(String name, Tags tags, String description, ToLongFunction<NearCacheStats> number) {
            FunctionCounter.builder("murmur.near." + name, near, cache -> number.applyAsLong(cache.stats()))
                    .description(description)
                    .tags(tags)
                    .register(registry);
        }
    }

    private static void gets(
            SpringCache cache, String result, ToLongFunction<SpringCache> number, MeterRegistry registry) {
        counter(cache, "cache.gets", number)
                .tag("result", result)
                .description("Number of cache lookups")
                .register(registry);
    }

    private static FunctionCounter.Builder<SpringCache> counter(
            SpringCache cache, String name, ToLongFunction<SpringCache> number) {
        return FunctionCounter.builder(name, cache, number::applyAsLong)
                .tag("cache", cache.getName())
                .tag("cache.manager", "murmur");
    }
}

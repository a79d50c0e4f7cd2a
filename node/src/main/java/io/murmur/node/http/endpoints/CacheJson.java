package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cache.eviction.CacheUsage;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.KeyEvent;
import io.murmur.model.ring.Caches;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/** Renders cache settings and local usage statistics as JSON. */
public final class CacheJson {

    private CacheJson() {}

    /** Renders all caches. {@code usageByCache} is keyed by cache name and may omit unused caches. */
    public static ArrayNode cachesJson(Caches caches, Map<String, CacheUsage> usageByCache) {
        ArrayNode cachesJson = JsonNodeFactory.instance.arrayNode();
        for (CacheSettings cache : caches.all()) {
            cachesJson.add(cacheJson(caches, cache, usageByCache.getOrDefault(cache.name(), CacheUsage.NONE)));
        }
        return cachesJson;
    }

    /** Renders one cache's settings and local usage statistics. */
    static ObjectNode cacheJson(Caches caches, CacheSettings cache, CacheUsage usage) {
        ObjectNode cacheJson = JsonNodeFactory.instance
                .objectNode()
                .put("name", cache.name())
                .put("replicas", cache.replicas())
                .put("read", cache.readLevel().toString())
                .put("write", cache.writeLevel().toString())
                .put("durability", cache.durability().name().toLowerCase(Locale.ROOT));
        Duration timeToLive = cache.timeToLive();
        cacheJson.put("timeToLiveSeconds", timeToLive == null ? null : (Double) (timeToLive.toMillis() / 1e3));
        cacheJson.put("events", KeyEvent.letters(cache.events()));
        cacheJson.put("hits", usage.hits()).put("misses", usage.misses()).put("expired", usage.expired());
        CacheSizeLimit sizeLimit = cache.sizeLimit();
        if (caches.isBounded(cache)) {
            cacheJson.put("eviction", sizeLimit.eviction().name().toLowerCase(Locale.ROOT));
            cacheJson.put("maxBytes", sizeLimit.maxBytes() == Long.MAX_VALUE ? null : (Long) sizeLimit.maxBytes());
            cacheJson.put(
                    "maxEntries", sizeLimit.maxEntries() == Long.MAX_VALUE ? null : (Long) sizeLimit.maxEntries());
            if (caches.maxBytes() != Long.MAX_VALUE) {
                cacheJson.put("nodeMaxBytes", caches.maxBytes());
            }
            cacheJson
                    .put("bytes", usage.bytes())
                    .put("entries", usage.entries())
                    .put("evicted", usage.evicted());
            cacheJson.put(
                    "evictedAgeSeconds",
                    usage.evictedAgeMillis() == 0 ? null : (Double) (usage.evictedAgeMillis() / 1e3));
            CacheUsage.Forecast forecast = usage.forecast();
            if (forecast.reads() > 0) {
                cacheJson.put("hitRatioWithHalf", (double) forecast.hitsOfHalf() / forecast.reads());
                cacheJson.put("hitRatioWithTwice", (double) forecast.hitsOfTwice() / forecast.reads());
            }
        }
        return cacheJson;
    }
}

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

    /** Renders all caches. {@code uses} is keyed by cache name and may omit unused caches. */
    public static ArrayNode lines(Caches caches, Map<String, CacheUsage> uses) {
        ArrayNode lines = JsonNodeFactory.instance.arrayNode();
        for (CacheSettings cache : caches.all()) {
            lines.add(line(caches, cache, uses.getOrDefault(cache.name(), CacheUsage.NONE)));
        }
        return lines;
    }

    /** Renders one cache's settings and local usage statistics. */
    static ObjectNode line(Caches caches, CacheSettings cache, CacheUsage use) {
        ObjectNode line = JsonNodeFactory.instance
                .objectNode()
                .put("name", cache.name())
                .put("replicas", cache.replicas())
                .put("read", cache.readLevel().toString())
                .put("write", cache.writeLevel().toString())
                .put("durability", cache.durability().name().toLowerCase(Locale.ROOT));
        Duration timeToLive = cache.timeToLive();
        line.put("timeToLiveSeconds", timeToLive == null ? null : (Double) (timeToLive.toMillis() / 1e3));
        line.put("events", KeyEvent.letters(cache.events()));
        line.put("hits", use.hits()).put("misses", use.misses()).put("expired", use.expired());
        CacheSizeLimit budget = cache.sizeLimit();
        if (caches.isBounded(cache)) {
            line.put("eviction", budget.eviction().name().toLowerCase(Locale.ROOT));
            line.put("maxBytes", budget.maxBytes() == Long.MAX_VALUE ? null : (Long) budget.maxBytes());
            line.put("maxEntries", budget.maxEntries() == Long.MAX_VALUE ? null : (Long) budget.maxEntries());
            if (caches.maxBytes() != Long.MAX_VALUE) {
                line.put("nodeMaxBytes", caches.maxBytes());
            }
            line.put("bytes", use.bytes()).put("entries", use.entries()).put("evicted", use.evicted());
            line.put("evictedAgeSeconds", use.evictedAgeMillis() == 0 ? null : (Double) (use.evictedAgeMillis() / 1e3));
            CacheUsage.Forecast forecast = use.forecast();
            if (forecast.reads() > 0) {
                line.put("hitRatioWithHalf", (double) forecast.hitsOfHalf() / forecast.reads());
                line.put("hitRatioWithTwice", (double) forecast.hitsOfTwice() / forecast.reads());
            }
        }
        return line;
    }
}

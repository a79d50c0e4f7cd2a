package io.murmur.redis.command.admin;

import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.ring.Caches;
import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.NodeFacts.StoredKeys;
import io.murmur.redis.backend.NodeFacts.Usage;
import io.murmur.security.Right;
import io.murmur.security.User;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lines of INFO about caches: sums for the node under Redis' names, and a line for each cache that the client may read.
 *
 * @param own the client's cache
 * @param user null without security
 * @param counts of what this node holds, by cache
 * @param uses through this node, by cache
 * @param sinceReset counts since the last CONFIG RESETSTAT, by cache
 */
record CacheInfo(
        Caches caches,
        CacheSettings own,
        @Nullable User user,
        Map<String, StoredKeys> counts,
        Map<String, Usage> uses,
        Map<String, CacheCounts> sinceReset) {

    /** Returns the budget of the client's cache. */
    MemoryWords budget() {
        return new MemoryWords(caches, own);
    }

    /** Returns the bytes that count against {@link MemoryWords#maxMemory}. */
    long budgetedBytes() {
        return budget().hasOwnMaxMemory()
                ? bytes(own)
                : caches.all().stream().mapToLong(this::bytes).sum();
    }

    void addMemory(Map<String, Object> lines) {
        for (CacheSettings cache : readable()) {
            MemoryWords budget = new MemoryWords(caches, cache);
            lines.put(
                    "murmur_cache_memory_" + cache.name(),
                    "keys=" + held(cache).keys() + ",bytes=" + bytes(cache) + ",maxmemory=" + budget.maxMemory()
                            + ",policy=" + budget.policy());
        }
    }

    void addStats(Map<String, Object> lines) {
        CacheCounts all = sinceReset.values().stream().reduce(CacheCounts.NONE, CacheCounts::plus);
        lines.put("expired_keys", all.expired());
        lines.put("evicted_keys", all.evicted());
        lines.put("keyspace_hits", all.hits());
        lines.put("keyspace_misses", all.misses());
        for (CacheSettings cache : readable()) {
            CacheCounts use = sinceReset.getOrDefault(cache.name(), CacheCounts.NONE);
            lines.put(
                    "murmur_cache_stats_" + cache.name(),
                    "hits=" + use.hits() + ",misses=" + use.misses() + ",expired=" + use.expired() + ",evicted="
                            + use.evicted());
        }
    }

    /** Adds a line for each database of the client's cache that has keys. */
    void addKeyspace(Map<String, Object> lines) {
        for (CacheSettings cache : caches.databases(own.name())) {
            StoredKeys keys = held(cache);
            if (keys.keys() > 0 && (user == null || user.may(Right.READ, cache.name()))) {
                lines.put(
                        "db" + Database.of(cache.name()).index(),
                        "keys=" + keys.keys() + ",expires=" + keys.expiring() + ",avg_ttl=" + keys.meanLifeMillis());
            }
        }
    }

    /** Of a bounded cache it is the figure that eviction goes by. */
    private long bytes(CacheSettings cache) {
        return caches.isBounded(cache)
                ? uses.getOrDefault(cache.name(), Usage.NONE).bytes()
                : held(cache).bytes();
    }

    private StoredKeys held(CacheSettings cache) {
        return counts.getOrDefault(cache.name(), StoredKeys.NONE);
    }

    private List<CacheSettings> readable() {
        return caches.all().stream()
                .filter(cache -> user == null || user.may(Right.READ, cache.name()))
                .toList();
    }
}

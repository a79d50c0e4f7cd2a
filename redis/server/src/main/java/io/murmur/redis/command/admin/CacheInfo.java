package io.murmur.redis.command.admin;

import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.ring.Caches;
import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.NodeInfo.StoredKeys;
import io.murmur.redis.backend.NodeInfo.Usage;
import io.murmur.redis.session.ClientSession;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the cache-related INFO fields: node totals under Redis' field names, and one line for each cache that the
 * client may read.
 *
 * @param selected the client's selected cache
 * @param user the client's user, or null if security is off
 * @param counts the keys stored on this node, by cache
 * @param visibleCounts the part of {@code counts} that the client sees; see {@link ClientSession#visibleSlots}
 * @param usage this node's usage statistics, by cache
 * @param sinceReset counts since the last CONFIG RESETSTAT, by cache
 */
record CacheInfo(
        Caches caches,
        CacheSettings selected,
        @Nullable User user,
        Map<String, StoredKeys> counts,
        Map<String, StoredKeys> visibleCounts,
        Map<String, Usage> usage,
        Map<String, CacheCounts> sinceReset) {

    /** Returns the size limit and eviction policy of the client's cache. */
    MaxMemoryConfig memoryConfig() {
        return new MaxMemoryConfig(caches, selected);
    }

    /** Returns the bytes that count against {@link MaxMemoryConfig#maxMemory}. */
    long bytesTowardLimit() {
        return memoryConfig().hasPerCacheLimit()
                ? bytes(selected)
                : caches.all().stream().mapToLong(this::bytes).sum();
    }

    void addMemory(Map<String, Object> lines) {
        for (CacheSettings cache : readable()) {
            MaxMemoryConfig memoryConfig = new MaxMemoryConfig(caches, cache);
            lines.put(
                    "murmur_cache_memory_" + cache.name(),
                    "keys=" + storedKeys(cache).keys() + ",bytes=" + bytes(cache) + ",maxmemory="
                            + memoryConfig.maxMemory() + ",policy=" + memoryConfig.policy());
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

    /**
     * Adds an INFO keyspace line for each database of the selected cache that is not empty and that the user may read.
     */
    void addKeyspace(Map<String, Object> lines) {
        for (CacheSettings cache : caches.databases(selected.name())) {
            StoredKeys keys = visibleCounts.getOrDefault(cache.name(), StoredKeys.NONE);
            if (keys.keys() > 0 && (user == null || user.hasPermission(Permission.READ, cache.name()))) {
                lines.put(
                        "db" + Database.of(cache.name()).index(),
                        "keys=" + keys.keys() + ",expires=" + keys.expiring() + ",avg_ttl=" + keys.meanTtlMillis());
            }
        }
    }

    /** Returns a cache's size in bytes. For a bounded cache, this is the size that eviction uses. */
    private long bytes(CacheSettings cache) {
        return caches.isBounded(cache)
                ? usage.getOrDefault(cache.name(), Usage.NONE).bytes()
                : storedKeys(cache).bytes();
    }

    private StoredKeys storedKeys(CacheSettings cache) {
        return counts.getOrDefault(cache.name(), StoredKeys.NONE);
    }

    private List<CacheSettings> readable() {
        return caches.all().stream()
                .filter(cache -> user == null || user.hasPermission(Permission.READ, cache.name()))
                .toList();
    }
}

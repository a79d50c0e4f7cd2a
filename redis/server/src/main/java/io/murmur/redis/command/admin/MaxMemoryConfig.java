package io.murmur.redis.command.admin;

import com.google.common.math.LongMath;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.ring.Caches;
import io.murmur.redis.resp.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Translates between a cache's size limit and Redis' {@code maxmemory} and {@code maxmemory-policy} parameters. */
final class MaxMemoryConfig {

    static final String MAX_MEMORY = "maxmemory";
    static final String POLICY = "maxmemory-policy";

    /** Redis' size syntax, in which "k" means 1000 bytes and "kb" means 1024. */
    private static final Pattern SIZE = Pattern.compile("(\\d{1,15})(b|k|kb|m|mb|g|gb|)");

    private static final Map<String, Long> UNITS = Map.of(
            "",
            1L,
            "b",
            1L,
            "k",
            1000L,
            "kb",
            1L << 10,
            "m",
            1_000_000L,
            "mb",
            1L << 20,
            "g",
            1_000_000_000L,
            "gb",
            1L << 30);

    private final Caches caches;
    private final CacheSettings cache;

    MaxMemoryConfig(Caches caches, CacheSettings cache) {
        this.caches = caches;
        this.cache = cache;
    }

    /** Returns the cache's per-node size limit in bytes, or else the node-wide limit, or 0 if there is neither. */
    long maxMemory() {
        long maxBytes = hasPerCacheLimit() ? cache.sizeLimit().maxBytes() : caches.maxBytes();
        return maxBytes == Long.MAX_VALUE ? 0 : maxBytes;
    }

    boolean hasPerCacheLimit() {
        return cache.sizeLimit().maxBytes() != Long.MAX_VALUE;
    }

    String policy() {
        CacheSizeLimit.Eviction eviction = cache.sizeLimit().eviction();
        boolean isChosen = caches.isBounded(cache) || eviction != CacheSizeLimit.NONE.eviction();
        return policy(isChosen ? eviction : CacheSizeLimit.Eviction.NONE);
    }

    private static String policy(CacheSizeLimit.Eviction eviction) {
        return switch (eviction) {
            case RANDOM -> "allkeys-random";
            case VOLATILE_LFU, VOLATILE_LRU, VOLATILE_RANDOM -> eviction.settingName();
            case LFU, ALLKEYS_LFU -> "allkeys-lfu";
            case LRU -> "allkeys-lru";
            case TTL, WRITTEN -> "volatile-ttl";
            case NONE -> "noeviction";
        };
    }

    /** Prefers the cache's current policy, because some policies share a Redis name. */
    private CacheSizeLimit.Eviction eviction(String policy) {
        return Stream.concat(Stream.of(cache.sizeLimit().eviction()), Stream.of(CacheSizeLimit.Eviction.values()))
                .filter(eviction -> policy(eviction).equals(policy))
                .findFirst()
                .orElseThrow(() -> configError(
                        POLICY,
                        "argument(s) must be one of the following: volatile-lru, volatile-lfu, volatile-random,"
                                + " volatile-ttl, allkeys-lru, allkeys-lfu, allkeys-random, noeviction"));
    }

    /**
     * Converts CONFIG SET parameters to settings for {@link io.murmur.redis.backend.ClusterBackend#alterCache}.
     *
     * @param parameters values for {@link #MAX_MEMORY}, {@link #POLICY} or both
     */
    List<String> toCacheSettings(Map<String, String> parameters) {
        String policy = parameters.getOrDefault(POLICY, policy()).toLowerCase(Locale.ROOT);
        CacheSizeLimit.Eviction eviction = eviction(policy);
        List<String> settings = new ArrayList<>();
        boolean hasMaxMemory = hasPerCacheLimit();
        if (parameters.containsKey(MAX_MEMORY)) {
            long maxMemory = bytes(parameters.get(MAX_MEMORY));
            hasMaxMemory = maxMemory != 0;
            settings.add("max-bytes=" + (hasMaxMemory ? maxMemory + "B" : "none"));
        }
        boolean isBounded =
                hasMaxMemory || cache.sizeLimit().maxEntries() != Long.MAX_VALUE || caches.maxBytes() != Long.MAX_VALUE;
        if (eviction == CacheSizeLimit.Eviction.LFU || eviction == CacheSizeLimit.Eviction.ALLKEYS_LFU) {
            eviction = isBounded ? CacheSizeLimit.Eviction.LFU : CacheSizeLimit.Eviction.ALLKEYS_LFU;
        }
        if (isBounded || !policy.equals(policy()) || caches.isBounded(cache)) {
            settings.add("eviction=" + eviction.settingName());
        }
        return settings;
    }

    private static long bytes(String text) {
        Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
        long bytes = size.matches()
                ? LongMath.saturatedMultiply(Long.parseLong(size.group(1)), UNITS.getOrDefault(size.group(2), 1L))
                : Long.MAX_VALUE;
        if (bytes == Long.MAX_VALUE) {
            throw configError(
                    MAX_MEMORY,
                    "argument must be a memory value, such as 512mb, or 0 for no limit; got '" + text + "'");
        }
        return bytes;
    }

    private static CommandException configError(String name, String reason) {
        return new CommandException(ConfigTable.failure(name, reason));
    }
}

package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.google.common.base.Strings;
import io.murmur.engine.eviction.CacheUsage;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Consistency;
import io.murmur.model.KeyEvent;
import io.murmur.model.legacy.Version7Levels;
import io.murmur.model.ring.Caches;
import io.murmur.node.config.CacheSettingsParser;
import io.murmur.node.config.Setting;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A cache's settings and one node's usage statistics. Backup manifests also contain it.
 *
 * @param read the level of a read whose client has selected none
 * @param readSetting the chosen level, or {@code default}; empty in a backup of cluster version 7 or older
 * @param readLeases {@code on} or {@code off}; empty in a backup of cluster version 7 or older
 * @param size null if neither the cache nor the node has a size limit
 */
public record CacheStatus(
        String name,
        int replicas,
        String read,
        String write,
        String readSetting,
        String writeSetting,
        String durability,
        // Older backups have the other name.
        @JsonAlias("timeToLiveSeconds") @Nullable Double ttlSeconds,
        String events,
        String compression,
        String readLeases,
        String eviction,
        int idleSeconds,
        long hits,
        long misses,
        long expired,
        @JsonUnwrapped @Nullable Size size) {

    /** The response of {@code /caches}, with the node's limit for all caches together. */
    public record All(String node, @Nullable Long nodeMaxBytes, List<CacheStatus> caches) {}

    /** The size of a cache on one node, and its limits. */
    public record Size(
            @Nullable Long maxBytes,
            @Nullable Long maxEntries,
            @JsonInclude(Include.NON_NULL) @Nullable Long nodeMaxBytes,
            long bytes,
            long entries,
            long evicted,
            @Nullable Double evictedAgeSeconds,
            @JsonInclude(Include.NON_NULL) @Nullable Double hitRatioWithHalf,
            @JsonInclude(Include.NON_NULL) @Nullable Double hitRatioWithTwice) {

        /** Returns the highest used fraction of any limit. */
        public double utilization() {
            double ofBytes = Math.max(fraction(bytes, maxBytes), fraction(bytes, nodeMaxBytes));
            return Math.max(fraction(entries, maxEntries), ofBytes);
        }

        private static double fraction(long used, @Nullable Long limit) {
            return limit == null || limit == 0 ? 0 : (double) used / limit;
        }
    }

    public CacheStatus {
        boolean isBounded =
                size != null && (size.maxBytes() != null || size.maxEntries() != null || size.nodeMaxBytes() != null);
        size = isBounded ? size : null;
        if (Strings.isNullOrEmpty(writeSetting) && !Strings.isNullOrEmpty(write)) {
            Version7Levels stored = new Version7Levels(Consistency.parse(read), Consistency.parse(write));
            readSetting = CacheSettingsParser.formatLevel(stored.chosenRead());
            writeSetting = CacheSettingsParser.formatLevel(stored.chosenWrite());
        }
    }

    /** Returns the settings in the syntax of {@code CacheSettingsParser}, in a new map. */
    public Map<String, String> settings() {
        Map<String, String> all =
                new TreeMap<>(Map.of("read", readSetting, "write", writeSetting, "durability", durability));
        all.put("replicas", Integer.toString(replicas));
        all.put("ttl", ttlSeconds == null ? "none" : Setting.format(Duration.ofMillis(Math.round(ttlSeconds * 1000))));
        all.put("events", events.isEmpty() ? "none" : events);
        all.put("compression", compression);
        all.put("read-leases", readLeases.isEmpty() ? "on" : readLeases);
        all.put("idle-seconds", Integer.toString(idleSeconds));
        // Old backups lack the policy of a cache without a size limit.
        all.put("eviction", eviction.isEmpty() ? CacheSizeLimit.NONE.eviction().settingName() : eviction);
        all.put("max-bytes", size == null || size.maxBytes() == null ? "none" : size.maxBytes() + "B");
        all.put("max-entries", size == null ? "none" : Objects.toString(size.maxEntries(), "none"));
        return all;
    }

    /** Describes all caches. {@code usageByCache} is keyed by cache name and may omit unused caches. */
    public static List<CacheStatus> of(Caches caches, Map<String, CacheUsage> usageByCache) {
        return caches.all().stream()
                .map(cache -> of(caches, cache, usageByCache))
                .toList();
    }

    /** Describes one cache. */
    public static CacheStatus of(Caches caches, CacheSettings cache, Map<String, CacheUsage> usageByCache) {
        CacheUsage usage = usageByCache.getOrDefault(cache.name(), CacheUsage.NONE);
        Duration timeToLive = cache.timeToLive();
        return new CacheStatus(
                cache.name(),
                cache.replicas(),
                cache.readLevel().toString(),
                cache.writeLevel().toString(),
                CacheSettingsParser.formatLevel(cache.chosenReadLevel()),
                CacheSettingsParser.formatLevel(cache.chosenWriteLevel()),
                cache.durability().name().toLowerCase(Locale.ROOT),
                timeToLive == null ? null : timeToLive.toMillis() / 1e3,
                KeyEvent.letters(cache.events()),
                cache.isCompressed() ? "zstd" : "none",
                cache.hasReadLeases() ? "on" : "off",
                cache.sizeLimit().eviction().settingName(),
                cache.idleSeconds(),
                usage.hits(),
                usage.misses(),
                usage.expired(),
                caches.isBounded(cache) ? sizeOf(caches, cache.sizeLimit(), usage) : null);
    }

    private static Size sizeOf(Caches caches, CacheSizeLimit limit, CacheUsage usage) {
        CacheUsage.Forecast forecast = usage.forecast();
        return new Size(
                nullIfUnlimited(limit.maxBytes()),
                nullIfUnlimited(limit.maxEntries()),
                nullIfUnlimited(caches.maxBytes()),
                usage.bytes(),
                usage.entries(),
                usage.evicted(),
                usage.evictedAgeMillis() == 0 ? null : usage.evictedAgeMillis() / 1e3,
                forecast.reads() > 0 ? (double) forecast.hitsOfHalf() / forecast.reads() : null,
                forecast.reads() > 0 ? (double) forecast.hitsOfTwice() / forecast.reads() : null);
    }

    public static @Nullable Long nullIfUnlimited(long limit) {
        return limit == Long.MAX_VALUE ? null : limit;
    }

    public static List<String> names(List<CacheStatus> caches) {
        return caches.stream().map(CacheStatus::name).toList();
    }
}

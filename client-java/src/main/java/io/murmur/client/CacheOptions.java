package io.murmur.client;

import io.murmur.model.CacheSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Settings for creating or changing a cache; see {@link MurmurClient#createCache}. An unset option uses the nodes'
 * default for a new cache, and stays unchanged for an existing one. Immutable.
 */
public final class CacheOptions {

    /** Options with nothing set. */
    public static final CacheOptions DEFAULT = new CacheOptions(Map.of());

    private static final String NONE = "none";

    private final Map<String, String> settings;

    private CacheOptions(Map<String, String> settings) {
        this.settings = settings;
    }

    private CacheOptions with(String setting, String value) {
        Map<String, String> all = new TreeMap<>(settings);
        all.put(setting, value);
        return new CacheOptions(Map.copyOf(all));
    }

    /** Returns a copy with a default TTL, from 1 ms to 36,525 days. It applies to writes that do not specify one. */
    public CacheOptions withTimeToLive(Duration timeToLive) {
        if (timeToLive.compareTo(Duration.ofMillis(1)) < 0
                || timeToLive.compareTo(CacheSettings.MAX_TIME_TO_LIVE) > 0) {
            throw new IllegalArgumentException("a cache's time to live must be from 1 ms to "
                    + CacheSettings.MAX_TIME_TO_LIVE.toDays() + " days, not " + timeToLive);
        }
        return with("ttl", timeToLive.toMillis() + "ms");
    }

    /** Returns a copy without a default TTL. Existing values keep their expiry times. */
    public CacheOptions withoutTimeToLive() {
        return with("ttl", NONE);
    }

    /** Returns a copy that limits the cache's size on each node, in bytes. Values are evicted above the limit. */
    public CacheOptions withMaxBytes(long bytes) {
        return with("max-bytes", atLeastOne(bytes) + "B");
    }

    /** Returns a copy that limits the number of entries on each node. Values are evicted above the limit. */
    public CacheOptions withMaxEntries(long entries) {
        return with("max-entries", Long.toString(atLeastOne(entries)));
    }

    /** Returns a copy that removes the limit on the cache's size in bytes. */
    public CacheOptions withoutMaxBytes() {
        return with("max-bytes", NONE);
    }

    /** Returns a copy that removes the limit on the number of entries. */
    public CacheOptions withoutMaxEntries() {
        return with("max-entries", NONE);
    }

    /** The policy that selects the values to evict when a cache exceeds its size limit. */
    public enum Eviction {
        /** Evicts rarely read values (S3-FIFO). This is the default. */
        LFU,
        /** Evicts the values that were least recently read or written. */
        LRU,
        /**
         * Evicts only values that have a TTL, earliest expiry first. Writes are rejected if values without a TTL fill
         * the cache.
         */
        TTL
    }

    /** Returns a copy with the given eviction policy. */
    public CacheOptions withEviction(Eviction eviction) {
        return with("eviction", eviction.name().toLowerCase(Locale.ROOT));
    }

    /** Returns a copy that disables eviction, so that a full cache rejects writes. */
    public CacheOptions withoutEviction() {
        return with("eviction", NONE);
    }

    /**
     * Returns a copy with the given number of replicas per region. The number cannot exceed the cluster's replication
     * factor, and cannot be changed after the cache is created.
     */
    public CacheOptions withReplicas(int replicas) {
        return with("replicas", Long.toString(atLeastOne(replicas)));
    }

    /** Returns a copy with the given default consistency level for reads. */
    public CacheOptions withReadLevel(ConsistencyLevel level) {
        return with("read", level.toString().toLowerCase(Locale.ROOT));
    }

    /** Returns a copy with the given default consistency level for writes. */
    public CacheOptions withWriteLevel(ConsistencyLevel level) {
        return with("write", level.toString().toLowerCase(Locale.ROOT));
    }

    private static long atLeastOne(long number) {
        if (number < 1) {
            throw new IllegalArgumentException("a size limit or replica count must be at least 1, not " + number);
        }
        return number;
    }

    /** Returns the options as {@code name=value} strings, in the syntax of the node configuration. */
    List<String> assignments() {
        List<String> assignments = new ArrayList<>();
        new TreeMap<>(settings).forEach((setting, value) -> assignments.add(setting + "=" + value));
        return assignments;
    }

    @Override
    public String toString() {
        return "CacheOptions" + assignments();
    }
}

package io.murmur.client;

import io.murmur.model.CacheSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Settings of a cache that is made or changed ({@link MurmurClient#createCache}). What is not said is the nodes' default, or stays as it is. Immutable. */
public final class CacheOptions {

    /** Nothing said. */
    public static final CacheOptions DEFAULT = new CacheOptions(Map.of());

    private static final String NONE = "none";

    private final Map<String, String> said;

    private CacheOptions(Map<String, String> said) {
        this.said = said;
    }

    private CacheOptions with(String setting, String value) {
        Map<String, String> all = new TreeMap<>(said);
        all.put(setting, value);
        return new CacheOptions(Map.copyOf(all));
    }

    /** Returns the same for values that expire so long after they were written, if their call says nothing else; from 1 ms to 36,525 days. */
    public CacheOptions withTimeToLive(Duration timeToLive) {
        if (timeToLive.compareTo(Duration.ofMillis(1)) < 0
                || timeToLive.compareTo(CacheSettings.MAX_TIME_TO_LIVE) > 0) {
            throw new IllegalArgumentException("a cache's time to live is from 1 ms to "
                    + CacheSettings.MAX_TIME_TO_LIVE.toDays() + " days, not " + timeToLive);
        }
        return with("ttl", timeToLive.toMillis() + "ms");
    }

    /** Returns the same for a cache without a time to live. Values that are there keep theirs. */
    public CacheOptions withoutTimeToLive() {
        return with("ttl", NONE);
    }

    /** Returns the same for a cache of which each node holds so many bytes at most: past that values are evicted. */
    public CacheOptions withMaxBytes(long bytes) {
        return with("max-bytes", atLeastOne(bytes) + "B");
    }

    /** Returns the same for a cache of which each node holds so many values at most: past that values are evicted. */
    public CacheOptions withMaxEntries(long entries) {
        return with("max-entries", Long.toString(atLeastOne(entries)));
    }

    /** Returns the same for a cache without a bound on its bytes. */
    public CacheOptions withoutMaxBytes() {
        return with("max-bytes", NONE);
    }

    /** Returns the same for a cache without a bound on its number of values. */
    public CacheOptions withoutMaxEntries() {
        return with("max-entries", NONE);
    }

    /** Choice of the values that go when a cache is past its bounds. */
    public enum Eviction {
        /** Values that are seldom read (S3-FIFO). The default. */
        LFU,
        /** Values that have been neither read nor written for long. */
        LRU,
        /** Only values with a time to live, those first that expire first. When the others fill the cache, writes are refused. */
        TTL
    }

    /** Returns the same for a cache that evicts these values past its bounds. */
    public CacheOptions withEviction(Eviction eviction) {
        return with("eviction", eviction.name().toLowerCase(Locale.ROOT));
    }

    /** Returns the same for a cache that refuses writes past its bounds, and evicts nothing. */
    public CacheOptions withoutEviction() {
        return with("eviction", NONE);
    }

    /** Returns the same for so many copies of each value in each region; fixed when a cache is made, and at most what the cluster was made with. */
    public CacheOptions withReplicas(int replicas) {
        return with("replicas", Long.toString(atLeastOne(replicas)));
    }

    /** Returns the same for reads that ask so many owners, if their call says nothing else. */
    public CacheOptions withReadLevel(ConsistencyLevel level) {
        return with("read", level.toString().toLowerCase(Locale.ROOT));
    }

    /** Returns the same for writes that wait for so many owners, if their call says nothing else. */
    public CacheOptions withWriteLevel(ConsistencyLevel level) {
        return with("write", level.toString().toLowerCase(Locale.ROOT));
    }

    private static long atLeastOne(long number) {
        if (number < 1) {
            throw new IllegalArgumentException("at least 1 is needed, not " + number);
        }
        return number;
    }

    /** Returns it in the words of the nodes' configuration. */
    List<String> words() {
        List<String> words = new ArrayList<>();
        new TreeMap<>(said).forEach((setting, value) -> words.add(setting + "=" + value));
        return words;
    }

    @Override
    public String toString() {
        return "CacheOptions" + words();
    }
}

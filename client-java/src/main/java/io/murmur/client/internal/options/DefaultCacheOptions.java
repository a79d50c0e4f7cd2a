package io.murmur.client.internal.options;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.CacheOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.KeyEvent;
import io.murmur.model.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Implements {@link CacheOptions}. */
public final class DefaultCacheOptions implements CacheOptions {

    public static final DefaultCacheOptions DEFAULTS = new DefaultCacheOptions(Map.of());

    private static final String NONE = "none";

    private final Map<String, String> settings;

    private DefaultCacheOptions(Map<String, String> settings) {
        this.settings = settings;
    }

    private CacheOptions with(String setting, String value) {
        Map<String, String> all = new TreeMap<>(settings);
        all.put(setting, value);
        return new DefaultCacheOptions(Map.copyOf(all));
    }

    @Override
    public CacheOptions ttl(Duration ttl) {
        Objects.requireNonNull(ttl, "ttl");
        if (ttl.compareTo(Duration.ofMillis(1)) < 0 || ttl.compareTo(CacheSettings.MAX_TIME_TO_LIVE) > 0) {
            throw new IllegalArgumentException("a cache's time to live must be from 1 ms to "
                    + Units.duration(CacheSettings.MAX_TIME_TO_LIVE) + ", not " + Units.duration(ttl));
        }
        return with("ttl", ttl.toMillis() + "ms");
    }

    @Override
    public CacheOptions noExpiry() {
        return with("ttl", NONE);
    }

    @Override
    public CacheOptions maxBytes(long bytes) {
        return with("max-bytes", atLeastOne(bytes) + "B");
    }

    @Override
    public CacheOptions maxEntries(long entries) {
        return with("max-entries", Long.toString(atLeastOne(entries)));
    }

    @Override
    public CacheOptions noMaxBytes() {
        return with("max-bytes", NONE);
    }

    @Override
    public CacheOptions noMaxEntries() {
        return with("max-entries", NONE);
    }

    @Override
    public CacheOptions eviction(Eviction eviction) {
        Objects.requireNonNull(eviction, "eviction");
        return with("eviction", CacheSizeLimit.Eviction.valueOf(eviction.name()).settingName());
    }

    @Override
    public CacheOptions noEviction() {
        return with("eviction", NONE);
    }

    @Override
    public CacheOptions replicas(int replicas) {
        return with("replicas", Long.toString(atLeastOne(replicas)));
    }

    @Override
    public CacheOptions readConsistency(ConsistencyLevel level) {
        Objects.requireNonNull(level, "level");
        return with("read", level.toString().toLowerCase(Locale.ROOT));
    }

    @Override
    public CacheOptions writeConsistency(ConsistencyLevel level) {
        Objects.requireNonNull(level, "level");
        return with("write", level.toString().toLowerCase(Locale.ROOT));
    }

    @Override
    public CacheOptions readLeases(boolean isOn) {
        return with("read-leases", isOn ? "on" : "off");
    }

    @Override
    public CacheOptions keyspaceEvents(String letters) {
        return with("events", KeyEvent.letters(KeyEvent.parse(letters)));
    }

    private static long atLeastOne(long number) {
        checkArgument(number >= 1, "a size limit or replica count must be at least 1, not %s", number);
        return number;
    }

    /** Returns the options as {@code name=value} strings, in the syntax of the node configuration. */
    public List<String> assignments() {
        List<String> assignments = new ArrayList<>();
        new TreeMap<>(settings).forEach((setting, value) -> assignments.add(setting + "=" + value));
        return assignments;
    }

    @Override
    public String toString() {
        return "CacheOptions" + assignments();
    }

    /** Returns the implementation behind the interface. */
    public static DefaultCacheOptions of(CacheOptions options) {
        return (DefaultCacheOptions) Objects.requireNonNull(options, "options");
    }
}

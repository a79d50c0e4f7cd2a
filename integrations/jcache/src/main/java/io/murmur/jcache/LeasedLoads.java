package io.murmur.jcache;

import static io.murmur.jcache.ClusterCalls.call;

import io.murmur.client.Cache;
import io.murmur.client.CacheLoader;
import io.murmur.client.LoadingOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Loads missing values under leases, so that a load never restores a concurrently removed entry. Thread-safe. */
final class LeasedLoads<K, V> {

    private final Cache<K, V> cache;
    private final StoredEntries<K, V> entries;
    private final LoaderAndWriter<K, V> integration;
    private final ExpiryRules expiry;
    private final EntryListeners<K, V> listeners;
    private final CacheCounters counters;

    LeasedLoads(
            Cache<K, V> cache,
            StoredEntries<K, V> entries,
            LoaderAndWriter<K, V> integration,
            ExpiryRules expiry,
            EntryListeners<K, V> listeners,
            CacheCounters counters) {
        this.cache = cache;
        this.entries = entries;
        this.integration = integration;
        this.expiry = expiry;
        this.listeners = listeners;
        this.counters = counters;
    }

    StoredEntries<K, V> entries() {
        return entries;
    }

    LoaderAndWriter<K, V> integration() {
        return integration;
    }

    /** Loads a value, once across all clients. Returns null if the loader has none. */
    @Nullable
    V load(K key) {
        return load(List.of(key), expiry.forCreation(), missing -> {
                    V value = integration.load(key);
                    return value == null ? Map.of() : Map.of(key, value);
                })
                .get(key);
    }

    private Map<K, V> load(Collection<K> keys, Duration timeToLive, Function<Collection<K>, Map<K, V>> loader) {

        if (timeToLive.isZero()) {
            return loader.apply(keys);
        }
        LoadingOptions options = timeToLive.equals(ExpiryRules.NEVER)
                ? LoadingOptions.defaults().noExpiry()
                : LoadingOptions.defaults().ttl(timeToLive);
        List<K> loaded = new ArrayList<>();
        CacheLoader<K, V> recording = CacheLoader.bulk(missing -> {
            missing.forEach(key -> listeners.dispatch(key, entries.foundMissing(key)));
            Map<K, V> values = loader.apply(missing);
            missing.stream().filter(values::containsKey).forEach(loaded::add);
            return values;
        });
        Map<K, V> all = call(() -> cache.loading(recording, options).getAll(keys));
        for (K key : loaded) {
            counters.recordPut();
            // Read the key again, because a concurrent change may have prevented the value from being stored.
            listeners.dispatch(key, entries.readAgain(key));
        }
        return all;
    }

    /** Loads several keys, each once across all clients, and returns their values. */
    Map<K, V> loadAll(Collection<K> missing) {
        Map<K, V> all = new HashMap<>();
        // JSR-107 asks the expiry policy for each entry. The usual policies are constant, so there is one group.
        missing.stream()
                .collect(Collectors.groupingBy(key -> expiry.forCreation()))
                .forEach((timeToLive, keys) -> all.putAll(load(keys, timeToLive, integration::loadAll)));
        return all;
    }
}

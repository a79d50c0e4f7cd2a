package io.murmur.jcache;

import static io.murmur.jcache.ClusterCalls.call;

import io.murmur.client.Cache;
import io.murmur.client.LoadReservation;
import io.murmur.client.LoadingOptions;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/** Loads missing values under leases, so that a load never restores a concurrently removed entry. Thread-safe. */
final class LeasedLoads<K, V> {

    /** Maximum number of keys per call of the loader. */
    private static final int MAX_KEYS = 250;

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

    /** Loads a value, once across all clients. Returns null if the loader has none. */
    @Nullable
    V load(K key) {
        Duration timeToLive = expiry.forCreation();
        if (timeToLive.isZero()) {
            return integration.load(key);
        }
        LoadingOptions options = timeToLive.equals(ExpiryRules.NEVER)
                ? LoadingOptions.defaults().noExpiry()
                : LoadingOptions.defaults().ttl(timeToLive);
        boolean[] isLoaded = {false};
        V value = call(() -> cache.loading(options).get(key, missing -> {
                    listeners.dispatch(key, entries.foundMissing(key));
                    Optional<V> loaded = Optional.ofNullable(integration.load(missing));
                    isLoaded[0] = loaded.isPresent();
                    return loaded;
                }))
                .orElse(null);
        if (isLoaded[0]) {
            counters.recordPut();
            // Read the key again, because a concurrent change may have prevented the value from being stored.
            listeners.dispatch(key, entries.readAgain(key));
        }
        return value;
    }

    /** Loads several keys and returns their values. Keys leased by other callers are also loaded, but not stored. */
    Map<K, V> loadAll(Collection<K> missing) {
        List<K> keys = List.copyOf(missing);
        Map<K, V> all = new HashMap<>();
        for (int from = 0; from < keys.size(); from += MAX_KEYS) {
            List<K> batch = keys.subList(from, Math.min(keys.size(), from + MAX_KEYS));
            try (LoadReservation<K, V> reserved = call(() -> cache.reserve(batch))) {
                integration.loadAll(batch).forEach((key, value) -> {
                    all.put(key, value);
                    Duration timeToLive = expiry.forCreation();
                    if (!timeToLive.isZero()
                            && entries.fill(
                                    key,
                                    value,
                                    timeToLive,
                                    () -> reserved.complete(key, value, StoredEntries.ttlOptions(timeToLive)))) {
                        counters.recordPut();
                        listeners.dispatch(EventType.CREATED, key, value, null);
                    }
                });
            }
        }
        return all;
    }
}

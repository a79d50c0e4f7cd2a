package io.murmur.jcache;

import static io.murmur.jcache.ClusterCalls.call;

import io.murmur.client.Cache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.Reservation;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/** Loads of values that are missing, none of which brings back what was removed meanwhile. Safe from any thread. */
final class LeasedLoads<K, V> {

    /** The loader is asked for so many at once. */
    private static final int MAX_KEYS = 250;

    private final Cache<K, V> cache;
    private final StoredEntries<K, V> entries;
    private final Integration<K, V> integration;
    private final ExpiryRules expiry;
    private final Listeners<K, V> listeners;
    private final CacheCounters counters;

    LeasedLoads(
            Cache<K, V> cache,
            StoredEntries<K, V> entries,
            Integration<K, V> integration,
            ExpiryRules expiry,
            Listeners<K, V> listeners,
            CacheCounters counters) {
        this.cache = cache;
        this.entries = entries;
        this.integration = integration;
        this.expiry = expiry;
        this.listeners = listeners;
        this.counters = counters;
    }

    /** Returns the value, loaded by one caller at a time in the whole cluster; null where the loader has none. */
    @Nullable
    V load(K key) {
        Duration timeToLive = expiry.ofNew();
        if (timeToLive.isZero()) {
            return integration.load(key);
        }
        LoadingOptions options = timeToLive.equals(ExpiryRules.NEVER)
                ? LoadingOptions.DEFAULT
                : LoadingOptions.DEFAULT.withTimeToLive(timeToLive);
        boolean[] isLoaded = {false};
        V value = call(() -> cache.loading(options).get(key, missing -> {
                    listeners.tell(key, entries.foundMissing(key));
                    Optional<V> loaded = Optional.ofNullable(integration.load(missing));
                    isLoaded[0] = loaded.isPresent();
                    return loaded;
                }))
                .orElse(null);
        if (isLoaded[0]) {
            counters.put();
            // It was not stored if somebody has changed the key meanwhile.
            listeners.tell(key, entries.readAgain(key));
        }
        return value;
    }

    /** Returns the values that the loader has. Of keys that others load just now it is asked as well, and theirs are kept. */
    Map<K, V> loadAll(Collection<K> missing) {
        List<K> keys = List.copyOf(missing);
        Map<K, V> all = new HashMap<>();
        for (int from = 0; from < keys.size(); from += MAX_KEYS) {
            List<K> some = keys.subList(from, Math.min(keys.size(), from + MAX_KEYS));
            try (Reservation<K, V> reserved = call(() -> cache.reserve(some))) {
                integration.loadAll(some).forEach((key, value) -> {
                    all.put(key, value);
                    Duration timeToLive = expiry.ofNew();
                    if (!timeToLive.isZero()
                            && entries.fill(
                                    key,
                                    value,
                                    timeToLive,
                                    () -> reserved.fill(key, value, StoredEntries.lasting(timeToLive)))) {
                        counters.put();
                        listeners.tell(EventType.CREATED, key, value, null);
                    }
                });
            }
        }
        return all;
    }
}

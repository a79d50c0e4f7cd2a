package io.murmur.client;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Loads the values that are missing from a {@link LoadingCache}, typically from a database. Must be thread-safe:
 * different keys are loaded concurrently. Each key is normally loaded by one caller at a time across all clients.
 */
@FunctionalInterface
public interface CacheLoader<K, V> {

    /**
     * Returns the key's value, or empty if it has none. Must not return null.
     *
     * @throws Exception if loading fails. Callers in this process that wait for the value receive the exception,
     *     wrapped in a {@link java.util.concurrent.CompletionException} if it is checked.
     */
    Optional<V> load(K key) throws Exception;

    /**
     * Loads several keys for {@link LoadingCache#getAll}. The default calls {@link #load} for one key after another.
     * Must not request any key of that {@code getAll} from the cache.
     *
     * @param keys 1 to 1,000 keys; unmodifiable
     * @return the values of the keys that have one; entries for other keys are ignored
     * @throws Exception if loading fails, as for {@link #load}; none of the keys is then cached
     */
    default Map<K, V> loadAll(Set<K> keys) throws Exception {
        Map<K, V> values = new HashMap<>();
        for (K key : keys) {
            Objects.requireNonNull(load(key), "the loader returned null instead of an Optional")
                    .ifPresent(value -> values.put(key, value));
        }
        return values;
    }

    /** Returns a loader that uses the function as its {@link #loadAll}, and also for single keys. */
    static <K, V> CacheLoader<K, V> bulk(Function<Set<K>, Map<K, V>> function) {
        Objects.requireNonNull(function, "function");
        return new CacheLoader<>() {
            @Override
            public Optional<V> load(K key) {
                return Optional.ofNullable(loadAll(Set.of(key)).get(key));
            }

            @Override
            public Map<K, V> loadAll(Set<K> keys) {
                return Objects.requireNonNull(function.apply(keys), "the loader returned null instead of a map");
            }
        };
    }
}

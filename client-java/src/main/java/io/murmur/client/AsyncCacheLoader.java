package io.murmur.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Loads the values that are missing from an {@link AsyncLoadingCache}. Must be thread-safe. Its methods run on the
 * cache's {@linkplain LoadingOptions#executor executor}, and should return without blocking.
 *
 * <p>A loader must not request a key that is being loaded by the same request: that load would wait for itself.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
@FunctionalInterface
public interface AsyncCacheLoader<K, V> {

    /**
     * Starts loading the key's value, which is empty if it has none. Neither the future nor its result may be null.
     *
     * @throws Exception if loading cannot start; equivalent to returning a failed future
     */
    CompletableFuture<Optional<V>> load(K key) throws Exception;

    /**
     * Starts loading several keys for {@link AsyncLoadingCache#getAll}. The default calls {@link #load} for all keys
     * concurrently.
     *
     * @param keys 1 to 1,000 keys; unmodifiable
     * @return the values of the keys that have one; entries for other keys are ignored
     * @throws Exception if loading cannot start; equivalent to returning a failed future
     */
    default CompletableFuture<Map<K, V>> loadAll(Set<K> keys) throws Exception {
        Map<K, V> values = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> loads = new ArrayList<>();
        for (K key : keys) {
            loads.add(Objects.requireNonNull(load(key), "the loader returned null instead of a future")
                    .thenApply(
                            loaded -> Objects.requireNonNull(loaded, "the loader returned null instead of an Optional"))
                    .thenAccept(loaded -> loaded.ifPresent(value -> values.put(key, value))));
        }
        return CompletableFuture.allOf(loads.toArray(CompletableFuture<?>[]::new))
                .thenApply(ignored -> values);
    }

    /** Returns a loader that uses the function as its {@link #loadAll}, and also for single keys. */
    static <K, V> AsyncCacheLoader<K, V> bulk(Function<Set<K>, CompletableFuture<Map<K, V>>> function) {
        Objects.requireNonNull(function, "function");
        return new AsyncCacheLoader<>() {
            @Override
            public CompletableFuture<Optional<V>> load(K key) {
                return loadAll(Set.of(key)).thenApply(values -> Optional.ofNullable(values.get(key)));
            }

            @Override
            public CompletableFuture<Map<K, V>> loadAll(Set<K> keys) {
                return Objects.requireNonNull(function.apply(keys), "the loader returned null instead of a future")
                        .thenApply(map -> Objects.requireNonNull(map, "the loader returned null instead of a map"));
            }
        };
    }
}

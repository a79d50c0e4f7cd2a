package io.murmur.client.internal.loading;

import io.murmur.client.AsyncCacheLoader;
import io.murmur.client.CacheLoader;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The common form of blocking and asynchronous loaders, for one key or for many.
 *
 * @param isBlocking whether the function blocks until the values are loaded
 */
record Loader<K, V>(LoadFunction<K, V> function, boolean isBlocking) {

    /** Loads keys, and omits those without a value. */
    interface LoadFunction<K, V> {
        CompletableFuture<? extends Map<?, V>> load(List<K> keys) throws Exception;
    }

    static <K, V> Loader<K, V> single(CacheLoader<? super K, V> loader) {
        return new Loader<>(
                keys -> CompletableFuture.completedFuture(toMap(keys.get(0), loader.load(keys.get(0)))), true);
    }

    static <K, V> Loader<K, V> bulk(CacheLoader<? super K, V> loader) {
        return new Loader<>(keys -> CompletableFuture.completedFuture(loader.loadAll(toSet(keys))), true);
    }

    static <K, V> Loader<K, V> asyncSingle(AsyncCacheLoader<? super K, V> loader) {
        return new Loader<>(
                keys -> checked(loader.load(keys.get(0))).thenApply(value -> toMap(keys.get(0), value)), false);
    }

    static <K, V> Loader<K, V> asyncBulk(AsyncCacheLoader<? super K, V> loader) {
        return new Loader<>(keys -> checked(loader.loadAll(toSet(keys))), false);
    }

    /** Calls the loader on this thread, counts the call, and reports any failure through the future. */
    CompletableFuture<Map<?, V>> load(List<K> keys, StatsCounter stats) {
        CompletableFuture<Map<?, V>> values;
        try {
            values = function.load(keys)
                    .thenApply(map -> Objects.requireNonNull(map, "the loader returned null instead of a map"));
        } catch (Exception | Error e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            values = CompletableFuture.failedFuture(e);
        }
        return values.whenComplete((ignored, failure) -> stats.recordLoad(failure == null));
    }

    private static <T> CompletableFuture<T> checked(CompletableFuture<T> future) {
        return Objects.requireNonNull(future, "the loader returned null instead of a future");
    }

    private static <K, V> Map<K, V> toMap(K key, Optional<V> value) {
        Objects.requireNonNull(value, "the loader returned null; if there is no value, return Optional.empty()");
        return value.isPresent() ? Collections.singletonMap(key, value.get()) : Map.of();
    }

    private static <K> Set<K> toSet(List<? extends K> keys) {
        return Collections.unmodifiableSet(new LinkedHashSet<>(keys));
    }
}

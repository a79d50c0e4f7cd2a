package io.murmur.client;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A read-through cache with the guarantees of {@link LoadingCache}, whose methods never block. No thread is held while
 * a value is being loaded or awaited. Thread-safe.
 *
 * <p>The loader runs, values are decoded and futures complete on the {@linkplain LoadingOptions#executor executor}, not
 * on the client's event loop. If the executor rejects a task, the future fails with that exception. Cancelling a future
 * does not cancel its load, which other callers may be waiting for. A null argument throws {@link NullPointerException}
 * immediately. A codec's failure to encode an argument is also thrown immediately.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public interface AsyncLoadingCache<K, V> {

    /**
     * Returns the key's value, loading it on a miss; empty if there is none. The future fails with the loader's
     * exception, or with a {@link MurmurException} as described in {@link LoadingCache#get(Object)}.
     */
    CompletableFuture<Optional<V>> get(K key);

    /** Returns the key's value like {@link #get(Object)}, but uses the given loader on a miss. */
    CompletableFuture<Optional<V>> get(K key, AsyncCacheLoader<? super K, V> loader);

    /**
     * Returns the values of any number of keys, and loads the missing ones with {@link AsyncCacheLoader#loadAll}. The
     * future fails like that of {@link #get(Object)}.
     *
     * @see LoadingCache#getAll
     */
    CompletableFuture<Map<K, V>> getAll(Collection<? extends K> keys);

    /**
     * Returns the cached value unless it is stale, and never loads. The future fails with a {@link MurmurException} if
     * the cluster does not respond or the circuit breaker is open.
     */
    CompletableFuture<Optional<V>> getIfPresent(K key);

    /** Caches a value. The future fails with a {@link MurmurException} if the value may not have been cached. */
    CompletableFuture<Void> put(K key, V value);

    /** Deletes a key. The future fails with a {@link MurmurException} if the request fails. */
    CompletableFuture<Void> delete(K key);

    /** Clears the cache. The future fails with a {@link MurmurException} if the request fails. */
    CompletableFuture<Void> clear();

    /** Returns a loading cache that adds tags to its entries; see {@link LoadingCache#tagged}. */
    AsyncLoadingCache<K, V> tagged(Function<? super K, ? extends Collection<String>> tags);

    /**
     * Invalidates a tag as {@link Cache#invalidateTag} does. The future fails with a {@link MurmurException} if the
     * request fails.
     *
     * @throws IllegalArgumentException if the tag is invalid
     */
    CompletableFuture<Void> invalidateTag(String tag);

    /** Returns a snapshot of the statistics of this instance and its blocking views. */
    LoadingStats stats();

    /** Returns a blocking view, which shares this instance's loader, in-flight loads and statistics. */
    LoadingCache<K, V> synchronous();
}

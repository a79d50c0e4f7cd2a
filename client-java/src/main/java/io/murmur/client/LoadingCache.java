package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * A read-through cache, which loads missing values. Thread-safe. Operations block, so they must not run on the client's
 * event loop.
 *
 * <p><b>Each miss is loaded once across all clients.</b> A caller that misses atomically stores a lease under the key
 * and runs the loader. Other callers see the lease and wait. The loaded value is stored only if the lease is still
 * there. If the key was written, deleted or cleared in the meantime, the value is returned but not cached, so a slow
 * loader cannot overwrite newer data. The lease is renewed while the loader runs. If the loader's process dies, the
 * lease expires and another caller loads. See Nishtala et al., "Scaling Memcache at Facebook", 2013, section 3.2.1.
 *
 * <p>While the cluster is unreachable, values are loaded but not cached, with one load per key at a time in each
 * process. A circuit breaker then skips the cluster for a second at a time, so that callers do not all wait for a
 * timeout.
 */
public interface LoadingCache<K, V> {

    /** Returns a write-through view, which passes each put and delete to the writer before it updates the cache. */
    LoadingCache<K, V> writeThrough(CacheWriter<? super K, ? super V> writer);

    /**
     * Returns a near cache in front of this cache. Create one instance and share it.
     *
     * @throws IllegalArgumentException if an argument is outside the range given in {@link Cache#near}
     */
    NearCache<K, V> near(long maxBytes, Duration maxStaleness);

    /**
     * Returns the key's value, loading it on a miss; empty if there is none. Propagates exceptions from the
     * {@linkplain CacheLoader#load loader}.
     *
     * @throws MurmurException if the cluster rejects the request, or is unreachable and
     *     {@link LoadingOptions#failWhenUnavailable} is set
     */
    Optional<V> get(K key);

    /**
     * Returns the key's value like {@link #get(Object)}, but uses the given loader on a miss.
     *
     * @throws MurmurException if the cluster rejects the request, or is unreachable and
     *     {@link LoadingOptions#failWhenUnavailable} is set
     */
    Optional<V> get(K key, CacheLoader<? super K, V> loader);

    /**
     * Returns the values of any number of keys, and loads the missing ones. The keys are read in batches. For every
     * 1,000 misses, this method acquires their leases, calls {@link CacheLoader#loadAll} once, and then waits for the
     * keys that other callers are loading. It calls the loader again for keys that those callers did not cache.
     * Overlapping requests cannot deadlock, because none waits while it holds a lease. Propagates exceptions from the
     * loader.
     *
     * @return an unmodifiable map of the keys that have a value, in the order of {@code keys}; not a snapshot
     * @throws MurmurException as {@link #get(Object)} does, for any key
     */
    Map<K, V> getAll(Collection<? extends K> keys);

    /**
     * Returns the cached value unless it is stale, and never loads.
     *
     * @throws MurmurException if the cluster does not respond or the circuit breaker is open
     */
    Optional<V> getIfPresent(K key);

    /** Returns a snapshot of the statistics of this instance and its write-through views. */
    LoadingStats stats();

    /**
     * Passes the value to the {@linkplain #writeThrough writer}, if there is one, and then caches it.
     *
     * @throws MurmurException if the value may not have been cached; the writer has still written it
     */
    void put(K key, V value);

    /**
     * Deletes the key through the {@linkplain #writeThrough writer}, if there is one, and then from the cache.
     *
     * @throws MurmurException if the request fails
     */
    void delete(K key);

    /**
     * Clears the cache as {@link Cache#clear} does, without calling the writer.
     *
     * @throws MurmurException if the request fails
     */
    void clear();

    /**
     * Returns a loading cache that adds {@linkplain RequestOptions#tags tags} to loaded values, cached misses and puts.
     * If one of a key's tags is invalidated while the key is being loaded, the result is returned but not cached. The
     * new instance has its own statistics. Create one instance and share it.
     *
     * @param tags returns the tags of a key; must be thread-safe and must not block
     */
    LoadingCache<K, V> tagged(Function<? super K, ? extends Collection<String>> tags);

    /**
     * Invalidates a tag as {@link Cache#invalidateTag} does, without calling the writer.
     *
     * @throws IllegalArgumentException if the tag is invalid
     * @throws MurmurException if the request fails
     */
    void invalidateTag(String tag);
}

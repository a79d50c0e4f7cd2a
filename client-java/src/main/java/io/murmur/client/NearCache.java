package io.murmur.client;

import java.util.Optional;

/**
 * An in-process cache of recently read values, in front of a cluster cache. A hit needs no network request. Callers
 * share the cached object, and must not modify it. Thread-safe.
 *
 * <p>The cluster pushes changes, so other writers' updates usually appear within milliseconds. Even if these messages
 * are lost, no result is older than {@linkplain Cache#near the staleness bound}: a local copy expires that long after
 * its read started, or after the cluster last confirmed that it was unchanged. Writes through this instance are visible
 * to it immediately. The bound requires overlapping read and write levels, such as QUORUM for both.
 *
 * <p>A near cache needs no closing. It stops contacting the cluster when it is no longer used.
 */
public interface NearCache<K, V> {

    /**
     * Returns the key's value, or empty if it has none. On a local miss, reads the underlying cache and propagates its
     * exceptions.
     */
    Optional<V> get(K key);

    /**
     * Returns the key's value like {@link #get(Object)}, but uses the given loader on a miss.
     *
     * @throws UnsupportedOperationException if the underlying cache is not a {@link LoadingCache}
     */
    Optional<V> get(K key, CacheLoader<? super K, V> loader);

    /** Returns the local value if there is one within the staleness bound. Never blocks or waits for the cluster. */
    Optional<V> getIfPresent(K key);

    /**
     * Stores a value in the underlying cache, and then locally.
     *
     * @throws MurmurException if the request fails
     */
    void put(K key, V value);

    /**
     * Deletes a key from the underlying cache, and discards its local copy.
     *
     * @throws MurmurException if the request fails
     */
    void delete(K key);

    /**
     * Discards the local copy of a key, without changing the cluster. Call it after a write that bypassed this
     * instance.
     */
    void evictLocal(K key);

    /** Discards all local copies, without changing the cluster. Never blocks. */
    void evictAllLocal();

    /**
     * Clears the cluster's cache, as {@link Cache#clear} does, and discards all local copies.
     *
     * @throws MurmurException if the request fails
     */
    void clear();

    /**
     * Invalidates a tag in the cluster, as {@link Cache#invalidateTag} does, and the local copies that have it.
     *
     * @throws IllegalArgumentException if the tag is invalid
     * @throws MurmurException if the request fails
     */
    void invalidateTag(String tag);

    /** Returns a snapshot of this instance's statistics. Never blocks. */
    NearCacheStats stats();
}

package io.murmur.client;

import java.util.Map;
import java.util.Set;

/**
 * Writes a cache's values to a backing store, typically a database. A {@link LoadingCache} calls it on the writing
 * thread, before it caches the value. {@link WriteBehind} calls it later, on a single background thread, and may repeat
 * a call.
 */
public interface CacheWriter<K, V> {

    /**
     * Writes a value to the store.
     *
     * @throws Exception if the value may not have been written. A {@link LoadingCache} then invalidates the key and
     *     rethrows the exception; {@link WriteBehind} retries.
     */
    void write(K key, V value) throws Exception;

    /**
     * Deletes a key from the store.
     *
     * @throws Exception if the key may not have been deleted; handled as for {@link #write}
     */
    void delete(K key) throws Exception;

    /**
     * Writes one {@link WriteBehind} batch, which contains each key at most once. The default implementation handles
     * the keys one by one.
     *
     * @throws Exception if any part of the batch may not have been written
     */
    default void writeAll(Map<K, V> values, Set<K> deleted) throws Exception {
        for (K key : deleted) {
            delete(key);
        }
        for (Map.Entry<K, V> entry : values.entrySet()) {
            write(entry.getKey(), entry.getValue());
        }
    }
}

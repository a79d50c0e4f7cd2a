package io.murmur.client;

import java.util.Map;
import java.util.Set;

/**
 * Place that a cache's values are written to, as a database. A {@link LoadingCache} calls it on the thread of who writes, before it keeps a value itself. {@link WriteBehind} calls it later, on
 * one thread of its own, and may repeat a call.
 */
public interface CacheWriter<K, V> {

    /** @throws Exception when it is not certain that the value was written. A {@link LoadingCache} forgets the key then, and its caller gets the exception; {@link WriteBehind} tries again. */
    void write(K key, V value) throws Exception;

    /** @throws Exception as {@link #write} */
    void delete(K key) throws Exception;

    /**
     * Writes a batch of {@link WriteBehind}, in which each key is once; one after the other unless this is overridden.
     *
     * @throws Exception when it is not certain that all of it was done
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

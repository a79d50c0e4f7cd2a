package io.murmur.client;

import java.util.Optional;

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
}

package io.murmur.client;

import java.util.List;

/**
 * Writes a cache's values to a database asynchronously, in batches. It writes the latest value of each key, and never
 * an older value after a newer one. The cache itself is the queue, so nothing is lost when nodes, this process or the
 * database are down. All processes that run write-behind for a cache share the work. Thread-safe; must not be called on
 * the client's event loop.
 *
 * <p>Values from every client are written. By default only {@link #delete} deletes database rows. {@link Cache#delete},
 * and a TTL that a write sets, only remove a value from the cache, even if it has not been written yet. The cache
 * cannot be cleared while it has write-behind.
 *
 * <pre>{@code
 * try (WriteBehind<String, Long> scores = cache.writeBehind(table, Duration.ofSeconds(1), 500)) {
 *     scores.put("ada", 42L);
 * }
 * }</pre>
 */
public interface WriteBehind<K, V> extends AutoCloseable {

    /**
     * An entry that could not be written to the database. It is retried with an exponential backoff of up to one
     * minute, and whenever it changes. Immutable.
     */
    interface FailedWrite {

        /** Returns the key's bytes as UTF-8 text. */
        String key();

        /** Returns the number of failed attempts. */
        int attempts();

        /** Returns a description of the last failure. */
        String lastError();
    }

    /**
     * Stores a value at QUORUM, without expiry. Once this returns, the database will receive this value or a newer one.
     *
     * @throws MurmurException if the write fails
     */
    void put(K key, V value);

    /**
     * Deletes a key from the cache now, and from the database later. A {@link LoadingCache} does not load the key in
     * between.
     *
     * @throws MurmurException if the write fails
     */
    void delete(K key);

    /**
     * Returns the entries that any process has failed to write. Use {@link Cache#delete} to abandon one.
     *
     * @throws MurmurException if the request fails
     */
    List<FailedWrite> failedWrites();

    /**
     * Schedules all failed writes for a retry with the next batch.
     *
     * @throws MurmurException if the request fails
     */
    void retryFailedWrites();

    /**
     * Waits for the current batch and stops. Remaining changes are written by other processes, or after the next start.
     */
    @Override
    void close();
}

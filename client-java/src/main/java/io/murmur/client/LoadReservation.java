package io.murmur.client;
/**
 * Holds load leases on absent keys, so that a caller can load many values with one query. A loaded value never
 * overwrites a concurrent write, delete or clear. Callers of a {@link LoadingCache} wait for the reserved keys. The
 * leases last until the reservation is closed, or for about a minute at most. Not thread-safe.
 *
 * <pre>{@code
 * try (Reservation<String, User> reserved = users.reserve(ids)) {
 *     database.findAll(ids).forEach((id, user) -> reserved.complete(id, user, RequestOptions.defaults()));
 * }
 * }</pre>
 */
public interface LoadReservation<K, V> extends AutoCloseable {

    /**
     * Stores a value if its key was reserved and has not changed since.
     *
     * @param options the options for the write, such as the TTL
     * @return whether the value was stored
     * @throws MurmurException if the cluster does not respond
     */
    boolean complete(K key, V value, RequestOptions options);

    /** Releases the leases of the keys that were not completed, so that other callers can load them. */
    @Override
    void close();
}

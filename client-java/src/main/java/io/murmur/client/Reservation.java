package io.murmur.client;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Holds load leases on absent keys, so that a caller can load many values with one query. A loaded value never
 * overwrites a concurrent write, delete or clear. Callers of a {@link LoadingCache} wait for the reserved keys. The
 * leases last until the reservation is closed, or for about a minute at most. Not thread-safe.
 *
 * <pre>{@code
 * try (Reservation<String, User> reserved = users.reserve(ids)) {
 *     database.findAll(ids).forEach((id, user) -> reserved.fill(id, user, CallOptions.DEFAULT));
 * }
 * }</pre>
 */
public final class Reservation<K, V> implements AutoCloseable {

    private final Cache<byte[], byte[]> entries;
    private final CacheCodec<K, V> codec;
    private final Map<K, LoadLease> leases = new HashMap<>();

    Reservation(Cache<byte[], byte[]> entries, CacheCodec<K, V> codec, Collection<? extends K> keys) {
        this.entries = entries;
        this.codec = codec;
        entries.checkBlockingAllowed();
        for (K key : keys) {
            leases.put(key, new LoadLease(entries, codec.key(key).bytes(), LoadingOptions.DEFAULT));
        }
        Map<K, CompletableFuture<Boolean>> acquired = new HashMap<>();
        leases.forEach((key, lease) -> acquired.put(key, acquire(lease)));
        try {
            FeedCalls.await(CompletableFuture.allOf(acquired.values().toArray(CompletableFuture<?>[]::new)));
        } catch (MurmurException e) {
            close();
            throw e;
        }
        acquired.forEach(
                (key, isAcquired) -> leases.computeIfPresent(key, (same, lease) -> isAcquired.join() ? lease : null));
    }

    private CompletableFuture<Boolean> acquire(LoadLease lease) {
        return entries.putIfAbsent(lease.name(), lease.token(), lease.options()).thenApply(change -> {
            if (change.applied()) {
                lease.startRenewing();
            }
            return change.applied();
        });
    }

    /**
     * Stores a value if its key was reserved and has not changed since.
     *
     * @param options the options for the write, such as the TTL
     * @return whether the value was stored
     * @throws MurmurException if the cluster does not respond
     */
    public boolean fill(K key, V value, CallOptions options) {
        byte[] entry = codec.value(value);
        LoadLease lease = leases.remove(key);
        if (lease == null) {
            return false;
        }
        lease.stopRenewing();
        return entries.blocking()
                .compareAndSet(lease.name(), lease.token(), entry, options)
                .applied();
    }

    /** Releases the leases of the keys that were not filled, so that other callers can load them. */
    @Override
    public void close() {
        leases.values().forEach(LoadLease::release);
        leases.clear();
    }
}

package io.murmur.client;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Leases on keys that hold nothing, for a caller who loads many values with one query. What is written, deleted or cleared while it loads stays, as with a
 * {@link LoadingCache}, whose callers wait for these values. The leases last until this is closed, and for a minute at most. For one thread at a time.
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
        entries.mayBlock();
        for (K key : keys) {
            leases.put(key, new LoadLease(entries, codec.key(key).bytes(), LoadingOptions.DEFAULT));
        }
        Map<K, CompletableFuture<Boolean>> taken = new HashMap<>();
        leases.forEach((key, lease) -> taken.put(key, take(lease)));
        try {
            FeedCalls.await(CompletableFuture.allOf(taken.values().toArray(CompletableFuture<?>[]::new)));
        } catch (MurmurException e) {
            close();
            throw e;
        }
        taken.forEach((key, isTaken) -> leases.computeIfPresent(key, (same, lease) -> isTaken.join() ? lease : null));
    }

    private CompletableFuture<Boolean> take(LoadLease lease) {
        return entries.putIfAbsent(lease.name(), lease.mark(), lease.options()).thenApply(change -> {
            if (change.applied()) {
                lease.taken();
            }
            return change.applied();
        });
    }

    /**
     * Puts a value, if its key was reserved and nothing has happened to it since. Returns whether it has.
     *
     * @param options for the time to live
     * @throws MurmurException when the cluster does not answer
     */
    public boolean fill(K key, V value, CallOptions options) {
        byte[] entry = codec.value(value);
        LoadLease lease = leases.remove(key);
        if (lease == null) {
            return false;
        }
        lease.end();
        return entries.blocking()
                .compareAndSet(lease.name(), lease.mark(), entry, options)
                .applied();
    }

    /** Lets others load the keys that were not filled. */
    @Override
    public void close() {
        leases.values().forEach(LoadLease::giveUp);
        leases.clear();
    }
}

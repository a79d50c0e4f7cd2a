package io.murmur.client.internal.loading;

import io.murmur.client.LoadReservation;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.client.internal.options.Operation;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Implements {@link LoadReservation}. */
public final class DefaultLoadReservation<K, V> implements LoadReservation<K, V> {

    private final InternalCache<byte[], byte[]> entries;
    private final CacheCodec<K, V> codec;
    private final Map<K, LoadLease> leases = new HashMap<>();

    public DefaultLoadReservation(
            InternalCache<byte[], byte[]> entries, CacheCodec<K, V> codec, Collection<? extends K> keys) {
        this.entries = entries;
        this.codec = codec;
        entries.checkBlockingAllowed();
        for (K key : keys) {
            leases.put(key, new LoadLease(entries, codec.key(key).bytes(), DefaultLoadingOptions.DEFAULTS));
        }
        Map<K, CompletableFuture<Boolean>> acquired = new HashMap<>();
        leases.forEach((key, lease) -> acquired.put(key, acquire(lease)));
        try {
            Futures.await(CompletableFuture.allOf(acquired.values().toArray(CompletableFuture<?>[]::new)));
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

    @Override
    public boolean complete(K key, V value, RequestOptions options) {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(value, "value");
        Operation.COMPARE_AND_SET.check(options);
        byte[] entry = codec.value(value);
        LoadLease lease = leases.remove(key);
        if (lease == null) {
            return false;
        }
        lease.stopRenewing();
        return entries.synchronous()
                .compareAndSet(lease.name(), lease.token(), entry, options)
                .applied();
    }

    @Override
    public void close() {
        leases.values().forEach(LoadLease::release);
        leases.clear();
    }
}

package io.murmur.client.internal.loading;

import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.model.Marker;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * An exclusive lease on loading one key. It is stored as a cache entry, and expires unless it is renewed. Thread-safe.
 */
final class LoadLease {

    /** Number of renewals per lease duration. */
    private static final int RENEWALS = 3;

    private final InternalCache<byte[], byte[]> entries;
    private final byte[] name;
    private final byte[] token = Marker.lease(UUID.randomUUID());
    private final DefaultLoadingOptions options;
    private volatile long endNanos;
    private volatile boolean isStopped;

    /**
     * Creates a lease without acquiring it.
     *
     * @param name the key under which the lease is stored
     */
    LoadLease(InternalCache<byte[], byte[]> entries, byte[] name, DefaultLoadingOptions options) {
        this.entries = entries;
        this.name = name;
        this.options = options;
    }

    /** Creates a lease under a separate key, so that the current value stays readable during a refresh. */
    static LoadLease forRefresh(InternalCache<byte[], byte[]> entries, byte[] key, DefaultLoadingOptions options) {
        return new LoadLease(entries, Marker.refreshLeaseKey(key), options);
    }

    byte[] name() {
        return name;
    }

    /** Returns the value of the lease's entry, which is unique to this lease. */
    byte[] token() {
        return token;
    }

    RequestOptions options() {
        return RequestOptions.defaults().ttl(options.leaseTime());
    }

    /** Starts renewing the acquired lease, until the load timeout at most. */
    void startRenewing() {
        endNanos = entries.clock().monotonicNanos() + options.loadTimeout().toNanos();
        renewLater();
    }

    private void renewLater() {
        CompletableFuture.delayedExecutor(options.leaseTime().toNanos() / RENEWALS, TimeUnit.NANOSECONDS, Runnable::run)
                .execute(this::renew);
    }

    private void renew() {
        if (!isStopped && entries.clock().monotonicNanos() - endNanos < 0) {
            entries.compareAndSet(name, token, token, options()).whenComplete((change, failure) -> {
                if (failure != null || change.applied()) {
                    renewLater();
                }
            });
        }
    }

    void stopRenewing() {
        isStopped = true;
    }

    /** Deletes the lease, so that other callers can load immediately. */
    void release() {
        stopRenewing();
        entries.compareAndDelete(name, token);
    }
}

package io.murmur.client;

import io.murmur.model.Marker;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Right to load a value that no other caller has, for as long as that takes. It is an entry of the cache, and ends by itself when nobody renews it. Safe from any thread. */
final class LoadLease {

    /** It is renewed so many times before it would expire. */
    private static final int RENEWALS = 3;

    private final Cache<byte[], byte[]> entries;
    private final byte[] name;
    private final byte[] mark = Marker.lease(UUID.randomUUID());
    private final LoadingOptions options;
    private volatile long endNanos;
    private volatile boolean isOver;

    /** @param name the entry's key */
    LoadLease(Cache<byte[], byte[]> entries, byte[] name, LoadingOptions options) {
        this.entries = entries;
        this.name = name;
        this.options = options;
    }

    /** A lease beside a value that is still there while it is loaded anew. */
    static LoadLease beside(Cache<byte[], byte[]> entries, byte[] key, LoadingOptions options) {
        return new LoadLease(entries, Marker.beside(key), options);
    }

    byte[] name() {
        return name;
    }

    /** What the entry holds; no other lease holds the same. */
    byte[] mark() {
        return mark;
    }

    CallOptions options() {
        return CallOptions.DEFAULT.withTimeToLive(options.lease());
    }

    /** It is taken: from now on it lasts for as long as the loader may take. */
    void taken() {
        endNanos = entries.clock().monotonicNanos() + options.loadTimeout().toNanos();
        renewLater();
    }

    private void renewLater() {
        CompletableFuture.delayedExecutor(options.lease().toNanos() / RENEWALS, TimeUnit.NANOSECONDS, Runnable::run)
                .execute(this::renew);
    }

    private void renew() {
        if (!isOver && entries.clock().monotonicNanos() - endNanos < 0) {
            entries.compareAndSet(name, mark, mark, options()).whenComplete((change, failure) -> {
                if (failure != null || change.applied()) {
                    renewLater();
                }
            });
        }
    }

    /** Renews it no more. */
    void end() {
        isOver = true;
    }

    /** Ends it, and lets others load at once. */
    void giveUp() {
        end();
        entries.remove(name, mark);
    }
}

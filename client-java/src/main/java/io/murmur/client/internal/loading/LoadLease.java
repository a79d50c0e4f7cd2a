package io.murmur.client.internal.loading;

import io.murmur.client.ConditionalResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.options.DefaultLoadingOptions;
import io.murmur.model.TypedValue;
import java.time.Duration;
import java.util.Collection;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lease on loading one key. It is stored as a cache entry, and expires unless it is renewed. Thread-safe.
 */
final class LoadLease<K> {

    /** Number of renewals per lease duration. */
    private static final int RENEWALS = 3;

    private final InternalCache<K, TypedValue> entries;
    private final K name;
    private final TypedValue token = TypedValue.placeholder(TypedValue.Kind.LOAD_LEASE, UUID.randomUUID());
    private final DefaultLoadingOptions options;
    private final RequestOptions ttl;
    private volatile @Nullable CompletableFuture<Boolean> timer;
    private volatile boolean isStopped;

    /**
     * Creates a lease without acquiring it.
     *
     * @param name the key under which the lease is stored
     */
    LoadLease(InternalCache<K, TypedValue> entries, K name, DefaultLoadingOptions options) {
        this.entries = entries;
        this.name = name;
        this.options = options;
        this.ttl = RequestOptions.defaults().ttl(options.leaseTime());
    }

    /** Returns the value of the lease's entry, which is unique to this lease. */
    TypedValue token() {
        return token;
    }

    /**
     * Tries to acquire the lease, and then renews it until the load timeout at most.
     *
     * @param previous the entry to replace; null if the key must be absent
     * @param tags the tags whose invalidation revokes the lease; the value that replaces the lease inherits them
     */
    CompletableFuture<ConditionalResult<TypedValue>> acquire(@Nullable TypedValue previous, Collection<String> tags) {
        RequestOptions tagged = ttl.tags(tags.toArray(String[]::new));
        return (previous == null
                        ? entries.putIfAbsent(name, token, tagged)
                        : entries.compareAndSet(name, previous, token, tagged))
                .thenApply(result -> {
                    if (result.applied()) {
                        renewLater(entries.clock().monotonicNanos());
                    }
                    return result;
                });
    }

    private void renewLater(long acquiredNanos) {
        CompletableFuture<Boolean> next = Steps.timer(options.leaseTime().dividedBy(RENEWALS), Runnable::run);
        timer = next;
        next.thenRun(() -> renew(acquiredNanos));
    }

    private void renew(long acquiredNanos) {
        Duration held = Duration.ofNanos(entries.clock().monotonicNanos() - acquiredNanos);
        if (!isStopped && !entries.isClosed() && held.compareTo(options.loadTimeout()) < 0) {
            entries.compareAndSet(name, token, token, ttl).whenComplete((result, failure) -> {
                if (failure != null || result.applied()) {
                    renewLater(acquiredNanos);
                }
            });
        }
    }

    void stopRenewing() {
        isStopped = true;
        CompletableFuture<Boolean> pending = timer;
        if (pending != null) {
            pending.complete(false);
        }
    }

    /** Deletes the lease, so that other callers can load immediately. */
    CompletableFuture<?> release() {
        stopRenewing();
        return entries.compareAndDelete(name, token);
    }
}

package io.murmur.client.internal.near;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.READ;

import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.connection.Link;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one long poll for invalidations in flight while a near cache is in use. Stops when the cache is idle or the
 * client is closed, so a near cache needs no {@code close} method. Thread-safe.
 */
final class InvalidationPoller {

    private static final Logger LOG = LoggerFactory.getLogger(InvalidationPoller.class);

    /** How long polling continues after the last copy in use would have expired. */
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The router tries another node after a third of this time, which must exceed the node's longest wait. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final Executor RETRY_DELAY =
            CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS, Runnable::run);

    private final CacheRequests requests;
    private final LocalCopies copies;
    private final long maxStalenessNanos;

    /** All near caches of one cache start at the same node, and so share one subscription to the replicas. */
    private final Key routingKey;

    private final AtomicBoolean isPolling = new AtomicBoolean();
    private volatile long usedNanos;

    InvalidationPoller(CacheRequests requests, LocalCopies copies, Duration maxStaleness) {
        this.requests = requests;
        this.copies = copies;
        this.maxStalenessNanos = maxStaleness.toNanos();
        this.routingKey = Key.of(requests.cacheName(), requests.cacheName());
    }

    /** Starts or prolongs polling. Call it whenever a copy is created or renewed. */
    void markUsed(long nowNanos) {
        usedNanos = nowNanos;
        if (!isPolling.get() && isPolling.compareAndSet(false, true)) {
            poll(null);
        }
    }

    /** Sends the next poll, preferably to the previous node, because copies cannot be renewed across a switch. */
    private void poll(@Nullable Link previous) {
        long sentNanos = requests.clock().monotonicNanos();
        if (requests.router().isClosed() || sentNanos - usedNanos - IDLE_NANOS > maxStalenessNanos) {
            isPolling.set(false);
            return;
        }
        PendingCall call = new PendingCall(
                routingKey,
                (id, epoch, deadline, origin) -> copies.request(id, epoch, deadline),
                READ.with(BATCH),
                sentNanos + TIMEOUT_NANOS);
        call.prefer(previous);
        call.reply().whenComplete((reply, failure) -> {
            if (reply instanceof ClientReply.One one && one.result() instanceof ClientReply.Invalidations result) {
                copies.apply(result, sentNanos, requests.clock().monotonicNanos());
                poll(call.lastLink());
            } else {
                LOG.debug(
                        "cannot poll cache '{}' for invalidations; retrying: {}", requests.cacheName(), reply, failure);
                RETRY_DELAY.execute(() -> poll(previous));
            }
        });
        requests.router().submit(call);
    }
}

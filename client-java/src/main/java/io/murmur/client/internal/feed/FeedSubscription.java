package io.murmur.client.internal.feed;

import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.MurmurException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Flow;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to a {@link ChangeFeed}. A dedicated thread polls the feed and delivers as many changes as the
 * subscriber has requested. Thread-safe.
 */
final class FeedSubscription<K, V> implements Flow.Subscription {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final DefaultChangeFeed<K, V> feed;

    /** Shared by the subscriptions of one feed, so that only one of them delivers changes at a time. */
    private final Lock deliveryLock;

    private final Flow.Subscriber<? super ChangeEvent<K, V>> subscriber;
    private final Thread thread =
            Thread.ofPlatform().name("murmur-changes").daemon().unstarted(this::run);
    private long demand;
    private boolean isCancelled;
    private boolean hasInvalidDemand;

    FeedSubscription(
            DefaultChangeFeed<K, V> feed, Lock deliveryLock, Flow.Subscriber<? super ChangeEvent<K, V>> subscriber) {
        this.deliveryLock = deliveryLock;
        this.feed = feed;
        this.subscriber = subscriber;
    }

    void start() {
        thread.start();
    }

    private void run() {
        subscriber.onSubscribe(this);
        Exception failure = deliver();
        if (failure != null && !feed.isClosed()) {
            subscriber.onError(failure);
        } else {
            end();
        }
    }

    /**
     * Delivers changes until the subscription ends, leaving undelivered ones for the next subscriber. Returns the
     * failure that stopped it, or null.
     */
    private @Nullable Exception deliver() {
        deliveryLock.lock();
        Queue<ChangeEvent<K, V>> changes = new ArrayDeque<>();
        try {
            while (!isTerminated()) {
                if (changes.isEmpty() && hasDemand()) {
                    changes.addAll(feed.nextIfReachable());
                } else if (!changes.isEmpty() && tryHeartbeat() && hasDemand()) {
                    // Skip reassigned keys: another member may already have delivered a newer state.
                    if (feed.isAssigned(changes.element())) {
                        subscriber.onNext(changes.element());
                        decrementDemand();
                    }
                    changes.remove();
                } else {
                    pause();
                }
            }
            return null;
        } catch (Exception e) {
            return e;
        } finally {
            if (!changes.isEmpty()) {
                feed.rewind();
            }
            deliveryLock.unlock();
        }
    }

    private void pause() {
        LockSupport.parkNanos(this, POLL_INTERVAL.toNanos());
        if (Thread.interrupted()) {
            cancel();
        }
    }

    private void end() {
        if (hasInvalidDemand()) {
            subscriber.onError(new IllegalArgumentException("Subscription.request(n) requires a positive n"));
        } else if (feed.isClosed()) {
            subscriber.onComplete();
        }
    }

    /**
     * Sends a heartbeat, so that this member keeps its keys while the subscriber is slow. Returns false after a
     * transient failure.
     */
    private boolean tryHeartbeat() {
        try {
            feed.heartbeat();
            return true;
        } catch (MurmurException e) {
            if (!e.isTransient()) {
                throw e;
            }
            return false;
        }
    }

    private synchronized boolean isTerminated() {
        return isCancelled || hasInvalidDemand || feed.isClosed();
    }

    private synchronized boolean hasDemand() {
        return demand > 0;
    }

    private synchronized void decrementDemand() {
        if (demand != Long.MAX_VALUE) {
            demand--;
        }
    }

    private synchronized boolean hasInvalidDemand() {
        return hasInvalidDemand;
    }

    @Override
    public synchronized void request(long more) {
        hasInvalidDemand |= more <= 0;
        demand = more > Long.MAX_VALUE - demand ? Long.MAX_VALUE : demand + Math.max(0, more);
        LockSupport.unpark(thread);
    }

    @Override
    public synchronized void cancel() {
        isCancelled = true;
        LockSupport.unpark(thread);
    }
}

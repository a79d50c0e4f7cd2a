package io.murmur.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Flow;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Subscription to a {@link ChangeFeed}, with a thread that waits for changes and tells of as many as were asked for. Safe from any thread. */
final class FeedSubscription<K, V> implements Flow.Subscription {

    private static final Duration LOOK_AGAIN = Duration.ofMillis(200);

    private final ChangeFeed<K, V> feed;

    /** Shared by the subscriptions of one feed, so that only one of them delivers changes at a time. */
    private final Lock telling;

    private final Flow.Subscriber<? super EntryChange<K, V>> subscriber;
    private final Thread thread = new Thread(this::run, "murmur-changes");
    private long wanted;
    private boolean isCancelled;
    private boolean isWrong;

    FeedSubscription(ChangeFeed<K, V> feed, Lock telling, Flow.Subscriber<? super EntryChange<K, V>> subscriber) {
        this.telling = telling;
        this.feed = feed;
        this.subscriber = subscriber;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        subscriber.onSubscribe(this);
        RuntimeException failure = tell();
        if (failure != null && !feed.isClosed()) {
            subscriber.onError(failure);
        } else {
            end();
        }
    }

    /** Tells until this is over; then another subscriber may go on with what is left. Returns why it could not, if so. */
    private @Nullable RuntimeException tell() {
        telling.lock();
        Queue<EntryChange<K, V>> changes = new ArrayDeque<>();
        try {
            while (!isOver()) {
                if (changes.isEmpty() && wantsMore()) {
                    changes.addAll(feed.nextIfReachable());
                } else if (!changes.isEmpty() && isHeard() && wantsMore()) {
                    // Another member may have told a newer state of a key that was lost meanwhile.
                    if (feed.holds(changes.element())) {
                        subscriber.onNext(changes.element());
                        told();
                    }
                    changes.remove();
                } else {
                    pause();
                }
            }
            return null;
        } catch (RuntimeException e) {
            return e;
        } finally {
            if (!changes.isEmpty()) {
                feed.giveBack();
            }
            telling.unlock();
        }
    }

    private void pause() {
        LockSupport.parkNanos(this, LOOK_AGAIN.toNanos());
        if (Thread.interrupted()) {
            cancel();
        }
    }

    private void end() {
        if (isWrong()) {
            subscriber.onError(new IllegalArgumentException("a subscriber asks for one change at least"));
        } else if (feed.isClosed()) {
            subscriber.onComplete();
        }
    }

    /** Keeps this member's keys while changes wait for the subscriber. Returns false when the cluster does not answer. */
    private boolean isHeard() {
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

    private synchronized boolean isOver() {
        return isCancelled || isWrong || feed.isClosed();
    }

    private synchronized boolean wantsMore() {
        return wanted > 0;
    }

    private synchronized void told() {
        if (wanted != Long.MAX_VALUE) {
            wanted--;
        }
    }

    private synchronized boolean isWrong() {
        return isWrong;
    }

    @Override
    public synchronized void request(long more) {
        isWrong |= more <= 0;
        wanted = more > Long.MAX_VALUE - wanted ? Long.MAX_VALUE : wanted + Math.max(0, more);
        LockSupport.unpark(thread);
    }

    @Override
    public synchronized void cancel() {
        isCancelled = true;
        LockSupport.unpark(thread);
    }
}

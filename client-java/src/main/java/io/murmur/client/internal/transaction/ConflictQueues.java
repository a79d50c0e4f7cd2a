package io.murmur.client.internal.transaction;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Lets the transactions of one client take turns on a key on which they conflict. Only one transaction per client then
 * competes for the key, and the others wait in order of arrival. A conflict starts a queue, and transactions that read
 * the key join it until it is empty. A transaction is in at most one queue, so they cannot deadlock.
 *
 * <p>A client that has won a conflict gets its reply before the losers, and would keep winning. Its queue therefore
 * pauses for the duration of one run after such a commit, and regularly during a series of commits.
 *
 * <p>The queues only prevent starvation and wasted work. Isolation does not depend on them. Thread-safe.
 */
final class ConflictQueues {

    /** The number of commits without a conflict from one pause of a queue to the next. */
    private static final int COMMITS_PER_PAUSE = 8;

    /** A pause takes at most the timeout divided by this number. */
    private static final int MAX_PAUSE_DIVISOR = 10;

    /**
     * The key or element on which transactions conflict.
     *
     * @param element the name of a collection's element, or null for the whole key
     */
    record Subject(Key key, @Nullable ByteBuffer element) {
        static Subject of(ClientRequest.OneKey operation) {
            List<ViewElement> elements = operation instanceof ClientRequest.View view
                    ? view.operation().elements()
                    : List.of();
            return new Subject(
                    operation.key(),
                    elements.isEmpty() ? null : ByteBuffer.wrap(elements.get(0).name()));
        }
    }

    /**
     * A position in a queue.
     *
     * @param outcomes counts the commits and conflicts of the queue's transactions
     * @param series counts the queue's commits since its last conflict
     */
    private record Place(Subject subject, CompletableFuture<Boolean> left, AtomicLong outcomes, AtomicLong series) {}

    private final Clock clock;
    private final Map<Subject, Place> lastPlaces = new ConcurrentHashMap<>();

    ConflictQueues(Clock clock) {
        this.clock = clock;
    }

    /** Returns the ticket of a new transaction, which waits in a queue until that stalls for the given time. */
    Ticket newTicket(long maxStallNanos) {
        return new Ticket(maxStallNanos);
    }

    /** The position of one transaction. Not thread-safe. */
    final class Ticket {
        private final long maxStallNanos;
        private @Nullable Place place;
        private long runStartNanos;
        private long pauseNanos;

        private Ticket(long maxStallNanos) {
            this.maxStallNanos = maxStallNanos;
        }

        /** Returns the key of this transaction's queue, or null if it is in none. */
        @Nullable
        Key key() {
            return place == null ? null : place.subject().key();
        }

        /** Calls {@link #join} if other transactions are queued for the subject. */
        void joinIfQueued(Subject subject) {
            if (place == null && lastPlaces.containsKey(subject)) {
                join(subject);
            }
        }

        /** Waits for the transaction's turn, unless it is in a queue already. Ignores interrupts. */
        void join(Subject subject) {
            if (place != null) {
                return;
            }
            @Nullable Place[] previous = {null};
            place = lastPlaces.compute(subject, (ignored, last) -> {
                previous[0] = last;
                return last == null
                        ? new Place(subject, new CompletableFuture<>(), new AtomicLong(), new AtomicLong())
                        : new Place(subject, new CompletableFuture<>(), last.outcomes(), last.series());
            });
            if (previous[0] != null) {
                awaitLeaving(previous[0]);
            }
            runStartNanos = clock.monotonicNanos();
        }

        private void awaitLeaving(Place previous) {
            while (true) {
                long outcomes = previous.outcomes().get();
                boolean hasLeft = previous.left()
                        .copy()
                        .completeOnTimeout(false, maxStallNanos, TimeUnit.NANOSECONDS)
                        .join();
                if (hasLeft || previous.outcomes().get() == outcomes) {
                    return;
                }
            }
        }

        /**
         * Reports a commit or a conflict, either of which shows that the queue has not stalled. Waiters that gave up
         * during a series of conflicts would all compete for the key, and cause far more.
         */
        void onOutcome(boolean isCommitted) {
            if (place == null) {
                return;
            }
            long now = clock.monotonicNanos();
            place.outcomes().incrementAndGet();
            if (!isCommitted) {
                place.series().set(0);
            } else if (place.series().getAndIncrement() % COMMITS_PER_PAUSE == 0) {
                pauseNanos = Math.min(now - runStartNanos, maxStallNanos / MAX_PAUSE_DIVISOR);
            }
            runStartNanos = now;
        }

        /** Passes the turn on, possibly after a pause. Does not block. */
        void leave() {
            Place own = place;
            if (own == null) {
                return;
            }
            Runnable passOn = () -> {
                lastPlaces.remove(own.subject(), own);
                own.left().complete(true);
            };
            if (pauseNanos == 0) {
                passOn.run();
            } else {
                CompletableFuture.delayedExecutor(pauseNanos, TimeUnit.NANOSECONDS, Runnable::run)
                        .execute(passOn);
            }
        }
    }
}

package io.murmur.client.internal.transaction;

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
 * <p>The queues only save work, and keep the queues for locks on the nodes short. Isolation does not depend on them.
 * Thread-safe.
 */
final class ConflictQueues {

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
     */
    private record Place(Subject subject, CompletableFuture<Boolean> left, AtomicLong outcomes) {}

    private final Map<Subject, Place> lastPlaces = new ConcurrentHashMap<>();

    /** Returns the ticket of a new transaction, which waits in a queue until that stalls for the given time. */
    Ticket newTicket(long maxStallNanos) {
        return new Ticket(maxStallNanos);
    }

    /** The position of one transaction. Not thread-safe. */
    final class Ticket {
        private final long maxStallNanos;
        private @Nullable Place place;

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
                return new Place(subject, new CompletableFuture<>(), last == null ? new AtomicLong() : last.outcomes());
            });
            if (previous[0] != null) {
                awaitLeaving(previous[0]);
            }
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
        void onOutcome() {
            if (place != null) {
                place.outcomes().incrementAndGet();
            }
        }

        /** Passes the turn on. */
        void leave() {
            if (place != null) {
                lastPlaces.remove(place.subject(), place);
                place.left().complete(true);
            }
        }
    }
}

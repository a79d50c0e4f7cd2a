package io.murmur.quorum.call;

import io.murmur.spi.Requester;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Applies backpressure to clients that do not expect overload errors: queues their requests, in order of arrival, while
 * the shard has too many in flight. The clients' connections limit the length of the queue. Confined to the shard's
 * thread.
 *
 * <p>More requests than the nodes can process only lengthen the round trips, which causes resends and conflicts. But
 * requests may also be in flight because they wait for a lock. The limit therefore rises while replicas reply quickly.
 *
 * <p>Other clients bypass the queue, and can keep the shard above the limit indefinitely. Some queued requests may
 * therefore be in flight regardless of the limit.
 */
public final class AdmissionQueue {

    private static final Duration ADAPT_INTERVAL = Duration.ofMillis(100);
    private static final long TARGET_ROUND_TRIP_NANOS = Duration.ofMillis(200).toNanos();

    /** The queued requests may always have {@code minLimit} divided by this number in flight, even above the limit. */
    private static final int GUARANTEE_DIVISOR = 4;

    private final Timers timers;
    private final LongSupplier roundTripNanos;
    private final int minLimit;
    private final int maxLimit;
    private final IntSupplier inFlight;
    private final Deque<Waiter> waiting = new ArrayDeque<>();
    private int limit;
    private boolean isAdmissionScheduled;
    private boolean isAdapting;

    /** The number of requests in flight that have passed through the queue. */
    private int admitted;

    private final class Waiter {
        private final Consumer<Runnable> task;

        /** The number of requests that the task has started, such as one for each key. */
        private int requests;

        private boolean hasEnded;

        Waiter(Consumer<Runnable> task) {
            this.task = task;
        }

        void start() {
            int before = inFlight.getAsInt();
            task.accept(this::end);
            requests = hasEnded ? 0 : Math.max(1, inFlight.getAsInt() - before);
            admitted += requests;
        }

        private void end() {
            hasEnded = true;
            admitted -= requests;
        }
    }

    /**
     * Creates an empty queue.
     *
     * @param minLimit the number of requests that may be in flight however slow the replicas are, at least 1
     * @param inFlight supplies the number of requests in flight
     */
    AdmissionQueue(Timers timers, LongSupplier roundTripNanos, int minLimit, int maxLimit, IntSupplier inFlight) {
        this.timers = timers;
        this.roundTripNanos = roundTripNanos;
        this.minLimit = minLimit;
        this.maxLimit = maxLimit;
        this.inFlight = inFlight;
        this.limit = minLimit;
    }

    /** Returns whether a new request must be {@linkplain #add queued}. */
    public boolean mustWait(Requester requester) {
        return (!waiting.isEmpty() || inFlight.getAsInt() >= limit) && requester.mayBeQueued();
    }

    /** Returns the number of queued requests. */
    public int size() {
        return waiting.size();
    }

    /**
     * Queues a request.
     *
     * @param start starts the request, and must run its argument when the request has ended
     */
    public void add(Consumer<Runnable> start) {
        waiting.add(new Waiter(start));
        if (!isAdapting) {
            isAdapting = true;
            timers.after(ADAPT_INTERVAL, this::adapt);
        }
    }

    /** Admits further requests soon. Call it whenever the number of requests in flight has decreased. */
    void onRequestEnded() {
        if (!waiting.isEmpty() && !isAdmissionScheduled) {
            isAdmissionScheduled = true;
            timers.after(Duration.ZERO, () -> {
                isAdmissionScheduled = false;
                admit();
            });
        }
    }

    private void admit() {
        while (!waiting.isEmpty()
                && (inFlight.getAsInt() < limit || admitted < Math.ceilDiv(minLimit, GUARANTEE_DIVISOR))) {
            waiting.remove().start();
        }
    }

    private void adapt() {
        boolean shouldRise = !waiting.isEmpty() && roundTripNanos.getAsLong() < TARGET_ROUND_TRIP_NANOS;
        limit = Math.clamp(limit + (shouldRise ? 1 : -1) * Math.ceilDiv(limit, 8), minLimit, maxLimit);
        admit();
        isAdapting = !waiting.isEmpty() || limit > minLimit;
        if (isAdapting) {
            timers.after(ADAPT_INTERVAL, this::adapt);
        }
    }
}

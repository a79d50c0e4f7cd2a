package io.murmur.quorum.call;

import io.murmur.cluster.Requester;
import io.murmur.cluster.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntSupplier;

/**
 * Applies backpressure to clients that do not expect overload errors: queues their requests, in order of arrival, while
 * the shard has too many in flight. The clients' connections limit the length of the queue. Confined to the shard's
 * thread.
 *
 * <p>More requests than the nodes can process only lengthen the round trips, which causes resends and conflicts. But
 * requests may also be in flight because they wait for a lock. The limit therefore rises while replicas reply quickly.
 */
public final class AdmissionQueue {

    private static final Duration ADAPT_INTERVAL = Duration.ofMillis(100);
    private static final long TARGET_ROUND_TRIP_NANOS = Duration.ofMillis(200).toNanos();

    private final Timers timers;
    private final CallTimes times;
    private final int minLimit;
    private final int maxLimit;
    private final IntSupplier inFlight;
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private int limit;
    private boolean isAdmissionScheduled;
    private boolean isAdapting;

    /**
     * Creates an empty queue.
     *
     * @param minLimit the number of requests that may be in flight however slow the replicas are, at least 1
     * @param inFlight supplies the number of requests in flight
     */
    AdmissionQueue(Timers timers, CallTimes times, int minLimit, int maxLimit, IntSupplier inFlight) {
        this.timers = timers;
        this.times = times;
        this.minLimit = minLimit;
        this.maxLimit = maxLimit;
        this.inFlight = inFlight;
        this.limit = minLimit;
    }

    /** Returns whether a new request must be {@linkplain #add queued}. */
    public boolean mustWait(Requester requester) {
        return (!waiting.isEmpty() || inFlight.getAsInt() >= limit)
                && !requester.equals(Requester.UNKNOWN)
                && !requester.equals(Requester.INTERNAL);
    }

    /** Queues the task that starts a request. */
    public void add(Runnable start) {
        waiting.add(start);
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
        while (!waiting.isEmpty() && inFlight.getAsInt() < limit) {
            waiting.remove().run();
        }
    }

    private void adapt() {
        boolean shouldRise = !waiting.isEmpty() && times.smoothedRoundTripNanos() < TARGET_ROUND_TRIP_NANOS;
        limit = Math.clamp(limit + (shouldRise ? 1 : -1) * Math.ceilDiv(limit, 8), minLimit, maxLimit);
        admit();
        isAdapting = !waiting.isEmpty() || limit > minLimit;
        if (isAdapting) {
            timers.after(ADAPT_INTERVAL, this::adapt);
        }
    }
}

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
 */
public final class AdmissionQueue {

    private final Timers timers;
    private final int limit;
    private final IntSupplier inFlight;
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private boolean isScheduled;

    AdmissionQueue(Timers timers, int maxPending, IntSupplier inFlight) {
        this.timers = timers;
        // More would only lengthen the round trips. The rest is left for other clients, and for internal requests.
        this.limit = Math.ceilDiv(maxPending, 8);
        this.inFlight = inFlight;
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
    }

    void onRequestEnded() {
        if (!waiting.isEmpty() && !isScheduled) {
            isScheduled = true;
            timers.after(Duration.ZERO, this::admit);
        }
    }

    private void admit() {
        isScheduled = false;
        while (!waiting.isEmpty() && inFlight.getAsInt() < limit) {
            waiting.remove().run();
        }
    }
}

package io.murmur.client.internal.connection;

import static io.murmur.client.internal.connection.CallOptions.URGENT;
import static io.murmur.client.internal.connection.CallOptions.WAIT_FOR_CAPACITY;

import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Counts the requests of a client, and queues those that {@linkplain CallOptions#WAIT_FOR_CAPACITY wait}. Thread-safe.
 */
final class InFlightLimit {

    enum Admission {
        ADMITTED,
        QUEUED,
        REJECTED
    }

    private final int max;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final Queue<PendingCall> waiting = new ConcurrentLinkedQueue<>();

    InFlightLimit(int max) {
        this.max = max;
    }

    int max() {
        return max;
    }

    int inFlight() {
        return inFlight.get();
    }

    /** Counts a new request, unless it must wait or fail. A request that can wait never overtakes a waiting one. */
    Admission admit(PendingCall call) {
        boolean canWait = call.has(WAIT_FOR_CAPACITY) && !call.has(URGENT);
        if (!canWait || waiting.isEmpty()) {
            if (inFlight.incrementAndGet() <= max || call.has(URGENT)) {
                call.markCounted();
                return Admission.ADMITTED;
            }
            inFlight.decrementAndGet();
        }
        return canWait && waiting.add(call) ? Admission.QUEUED : Admission.REJECTED;
    }

    /** Marks a request as done. */
    void release(PendingCall call) {
        if (call.markDone()) {
            inFlight.decrementAndGet();
        }
    }

    /** Counts and passes on the oldest waiting requests while there is capacity. Call it on the event loop. */
    void admitWaiting(Consumer<PendingCall> sender) {
        for (PendingCall call; inFlight.get() < max && (call = waiting.poll()) != null; ) {
            inFlight.incrementAndGet();
            call.markCounted();
            sender.accept(call);
        }
    }

    /** Removes the waiting requests whose deadline has passed. Call it on the event loop. */
    void removeExpired(long nowNanos, Consumer<PendingCall> onExpired) {
        for (Iterator<PendingCall> calls = waiting.iterator(); calls.hasNext(); ) {
            PendingCall call = calls.next();
            if (call.nanosLeft(nowNanos) <= 0) {
                calls.remove();
                onExpired.accept(call);
            }
        }
    }

    void removeAllWaiting(Consumer<PendingCall> onRemoved) {
        for (PendingCall call = waiting.poll(); call != null; call = waiting.poll()) {
            onRemoved.accept(call);
        }
    }
}

package io.murmur.spi.timing;

import io.murmur.protocol.Trace;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the waits of one request. Where waits overlap, as those for the keys of a batch do, each moment counts once,
 * for the wait that ends first. Not thread-safe.
 */
public class WaitTotals implements WaitRecorder {

    private long recordedUntilNanos;
    private long queueNanos;
    private long conflictNanos;
    private long diskNanos;
    private long replicaNanos;
    private long blockedNanos;
    private @Nullable Supplier<Trace> slowest;

    /** Creates the totals of a request that starts at this time on the monotonic clock. */
    public WaitTotals(long startNanos) {
        this.recordedUntilNanos = startNanos;
    }

    @Override
    public void addWait(WaitCause cause, long fromNanos, long toNanos) {
        long nanos = Math.min(toNanos - fromNanos, toNanos - recordedUntilNanos);
        if (nanos <= 0) {
            return;
        }
        recordedUntilNanos = toNanos;
        switch (cause) {
            case QUEUE -> queueNanos += nanos;
            case CONFLICT -> conflictNanos += nanos;
            case DISK -> diskNanos += nanos;
            case REPLICA -> replicaNanos += nanos;
            case BLOCKED -> blockedNanos += nanos;
        }
    }

    @Override
    public void addTrace(Supplier<Trace> trace) {
        if (slowest == null || trace.get().micros() > slowest.get().micros()) {
            slowest = trace;
        }
    }

    /** Adds the waits of an operation that this request has shared with others, and during which it recorded none. */
    public void addAll(RequestTimes shared) {
        queueNanos += shared.queueNanos();
        conflictNanos += shared.conflictNanos();
        diskNanos += shared.diskNanos();
        replicaNanos += shared.replicaNanos();
        if (shared.slowest() != null) {
            addTrace(shared.slowest());
        }
    }

    /**
     * Returns the times of the request. Cuts off the waits that exceed its duration, which happens if work that it has
     * started continues after its reply.
     *
     * @param elapsedNanos the time from the start to the end, including any time for which the request was blocked
     */
    public RequestTimes times(long elapsedNanos) {
        long total = Math.max(0, elapsedNanos - blockedNanos);
        long queue = Math.min(queueNanos, total);
        long conflict = Math.min(conflictNanos, total - queue);
        long disk = Math.min(diskNanos, total - queue - conflict);
        long replica = Math.min(replicaNanos, total - queue - conflict - disk);
        return new RequestTimes(total, queue, conflict, disk, replica, slowest);
    }
}

package io.murmur.spi.timing;

import io.murmur.protocol.Trace;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The duration of a request, and its parts by {@link WaitCause}. Their sum never exceeds the duration.
 *
 * @param nanos the duration, without the time for which the request was {@linkplain WaitCause#BLOCKED blocked}
 * @param slowest supplies the trace of the slowest operation on one key, or null if none was slow by itself
 */
public record RequestTimes(
        long nanos,
        long queueNanos,
        long conflictNanos,
        long diskNanos,
        long replicaNanos,
        @Nullable Supplier<Trace> slowest) {

    /** Returns the times of a request without recorded waits. */
    public static RequestTimes of(long nanos) {
        return new RequestTimes(nanos, 0, 0, 0, 0, null);
    }

    /** Returns the trace of the slowest operation with the replies that have arrived until now, or null. */
    public @Nullable Trace trace() {
        return slowest == null ? null : slowest.get();
    }

    /** Returns the times of the same request, if it was queued for this long before it started. */
    public RequestTimes afterQueueing(long waitNanos) {
        return new RequestTimes(
                nanos + waitNanos, queueNanos + waitNanos, conflictNanos, diskNanos, replicaNanos, slowest);
    }
}

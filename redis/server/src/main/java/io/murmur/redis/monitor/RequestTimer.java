package io.murmur.redis.monitor;

import io.murmur.protocol.Trace;
import io.murmur.spi.timing.RequestTimes;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitTotals;
import java.util.function.Supplier;

/**
 * The {@link WaitTotals} of a client's request, whose keys may belong to several shards. Thread-safe.
 *
 * <p>The objects that represent requests in flight extend this class, which saves an allocation for each request.
 */
public class RequestTimer extends WaitTotals {

    /** Shorter waits are ignored, which spares synchronous steps the lock. */
    private static final long MIN_WAIT_NANOS = 10_000;

    /** Creates the timer of a request that starts at this time on the monotonic clock. */
    public RequestTimer(long startNanos) {
        super(startNanos);
    }

    @Override
    public final void addWait(WaitCause cause, long fromNanos, long toNanos) {
        if (toNanos - fromNanos >= MIN_WAIT_NANOS) {
            synchronized (this) {
                super.addWait(cause, fromNanos, toNanos);
            }
        }
    }

    @Override
    public final synchronized void addTrace(Supplier<Trace> trace) {
        super.addTrace(trace);
    }

    @Override
    public final synchronized void addAll(RequestTimes shared) {
        super.addAll(shared);
    }

    @Override
    public final synchronized RequestTimes times(long elapsedNanos) {
        return super.times(elapsedNanos);
    }
}

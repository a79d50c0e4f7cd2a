package io.murmur.redis.monitor;

import java.util.concurrent.TimeUnit;

/** Rates of commands and bytes over the last second or so. One thread looks at the totals; from any thread. */
public final class Throughput {

    private static final long SPAN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * What came and left.
     *
     * @param bytesIn of requests
     * @param bytesOut of answers
     */
    public record Amount(double commands, double bytesIn, double bytesOut) {}

    private Amount before = new Amount(0, 0, 0);
    private long beforeNanos;
    private volatile Amount perSecond = before;

    /** Returns whether it is time to {@link #look} again. */
    public boolean isDue(long nowNanos) {
        return nowNanos - beforeNanos >= SPAN_NANOS;
    }

    /** Looks at the totals, which begin anew at times. */
    public void look(long nowNanos, Amount totals) {
        double seconds = (double) (nowNanos - beforeNanos) / SPAN_NANOS;
        perSecond = new Amount(
                Math.max(0, totals.commands - before.commands) / seconds,
                Math.max(0, totals.bytesIn - before.bytesIn) / seconds,
                Math.max(0, totals.bytesOut - before.bytesOut) / seconds);
        before = totals;
        beforeNanos = nowNanos;
    }

    public Amount perSecond() {
        return perSecond;
    }
}

package io.murmur.redis.monitor;

import java.util.concurrent.TimeUnit;

/** Measures command and byte rates over about the last second. One thread samples; any thread may read the rates. */
public final class Throughput {

    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Command and byte counts, either as totals or per second.
     *
     * @param bytesIn request bytes
     * @param bytesOut reply bytes
     */
    public record Amount(double commands, double bytesIn, double bytesOut) {}

    private Amount before = new Amount(0, 0, 0);
    private long beforeNanos;
    private volatile Amount perSecond = before;

    /** Returns whether the next sample is due. */
    public boolean isDue(long nowNanos) {
        return nowNanos - beforeNanos >= INTERVAL_NANOS;
    }

    /** Updates the rates from the current totals, which may have been reset since the previous sample. */
    public void sample(long nowNanos, Amount totals) {
        double seconds = (double) (nowNanos - beforeNanos) / INTERVAL_NANOS;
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

package io.murmur.redis.monitor;

import io.murmur.protocol.Trace;
import io.murmur.spi.timing.RequestTimes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The slow log of a node, for the requests of both Redis and Java clients (docs/design/operations.md#tracing). It
 * serves {@code SLOWLOG} and {@code /requests/slow}, and feeds the {@link LatencyMonitor} and the {@link SlowSummary}.
 * Keeps the latest entries, up to the configured length and at most 8 MiB. A fast request costs one comparison.
 * Thread-safe.
 */
public final class SlowLog {

    private static final long MAX_BYTES = 8 << 20;
    private static final long NEVER = Long.MAX_VALUE;

    /** Estimated size of one step of a trace, on the heap or as JSON. */
    private static final int STEP_BYTES = 256;

    /**
     * One slow request.
     *
     * @param id unique since the node started
     * @param unixMillis when the request ended
     * @param bytes the estimated size
     */
    public record Entry(long id, long unixMillis, SlowRequest request, RequestTimes times, long bytes) {}

    private final LatencyMonitor latencies = new LatencyMonitor();
    private final SlowSummary summary = new SlowSummary();
    private final Deque<Entry> entries = new ArrayDeque<>();
    private long nextId;
    private long bytes;
    private long maxLength = 128;
    private long thresholdMicros;
    private long spikeMillis;
    private volatile long thresholdNanos;

    /** The lower of the two thresholds. */
    private volatile long minThresholdNanos;

    /** Creates an empty log for the requests that take at least {@code threshold}. */
    public SlowLog(Duration threshold) {
        thresholdMicros(TimeUnit.MICROSECONDS.convert(threshold));
    }

    public LatencyMonitor latencies() {
        return latencies;
    }

    public SlowSummary summary() {
        return summary;
    }

    /** Returns the threshold of the log in microseconds; negative if the log is disabled. */
    public synchronized long thresholdMicros() {
        return thresholdMicros;
    }

    /** Sets the threshold of the log in microseconds. A negative value disables the log. */
    public synchronized void thresholdMicros(long micros) {
        thresholdMicros = micros;
        updateThresholds();
    }

    /** Returns the threshold of the log in nanoseconds, or {@link Long#MAX_VALUE} if the log is disabled. */
    public long thresholdNanos() {
        return thresholdNanos;
    }

    /** Returns the latency monitor threshold in milliseconds; 0 if the monitor is disabled. */
    public synchronized long spikeMillis() {
        return spikeMillis;
    }

    /** Sets the latency monitor threshold in milliseconds. 0 disables the monitor. */
    public synchronized void spikeMillis(long millis) {
        spikeMillis = millis;
        updateThresholds();
    }

    private void updateThresholds() {
        long logNanos = thresholdMicros < 0 ? NEVER : TimeUnit.MICROSECONDS.toNanos(thresholdMicros);
        thresholdNanos = logNanos;
        minThresholdNanos = Math.min(logNanos, spikeMillis == 0 ? NEVER : TimeUnit.MILLISECONDS.toNanos(spikeMillis));
    }

    /** Returns whether a request of this duration reaches the threshold of the log or of the latency monitor. */
    public boolean isSlow(long durationNanos) {
        return durationNanos >= minThresholdNanos;
    }

    /** Adds a request to the log and the latency monitor, if it reaches their thresholds. */
    public synchronized void add(SlowRequest request, RequestTimes times) {
        long unixMillis = System.currentTimeMillis();
        if (times.nanos() >= thresholdNanos) {
            Entry entry = new Entry(nextId++, unixMillis, request, times, request.bytes() + bytesOf(times.trace()));
            summary.add(entry);
            entries.addFirst(entry);
            bytes += entry.bytes();
            trim();
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(times.nanos());
        if (spikeMillis > 0 && millis >= spikeMillis) {
            latencies.add(
                    request.isFast() ? "fast-command" : "command", TimeUnit.MILLISECONDS.toSeconds(unixMillis), millis);
        }
    }

    private static long bytesOf(@Nullable Trace trace) {
        return trace == null
                ? 0
                : trace.key().bytes().length + (long) STEP_BYTES * trace.steps().size();
    }

    private void trim() {
        while (entries.size() > maxLength || bytes > MAX_BYTES) {
            bytes -= entries.removeLast().bytes();
        }
    }

    /** Returns the latest entries, the newest first. */
    public synchronized List<Entry> latest(long limit) {
        return entries.stream().limit(limit).toList();
    }

    public synchronized int length() {
        return entries.size();
    }

    /** Returns the number of slow requests since the node started, including those that are no longer listed. */
    public synchronized long total() {
        return nextId;
    }

    public synchronized void clear() {
        entries.clear();
        bytes = 0;
    }

    public synchronized long maxLength() {
        return maxLength;
    }

    /** Sets the maximum number of entries, and drops the oldest entries beyond it. */
    public synchronized void maxLength(long limit) {
        maxLength = limit;
        trim();
    }
}

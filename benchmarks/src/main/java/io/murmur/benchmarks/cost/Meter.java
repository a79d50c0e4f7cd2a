package io.murmur.benchmarks.cost;

import com.google.common.math.Quantiles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Measures a server's CPU time and heap allocation, from the meter's creation until {@link #stop}. */
final class Meter {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int MAX_POLLS = 100;

    /** Idle nodes allocate less than this per poll, and a flush or compaction allocates more. */
    private static final long IDLE_BYTES = 500_000;

    private final Server server;
    private final long startBytes;
    private final double startCpuMicros;
    private final long startNanos;

    Meter(Server server) throws IOException {
        this.server = server;
        this.startBytes = server.allocatedBytes();
        this.startCpuMicros = server.cpuMicros();
        this.startNanos = System.nanoTime();
    }

    /**
     * Returns the figures per call. The allocation includes the flushes and compactions that are still running, for
     * which this method waits up to 10 s.
     *
     * @param latencyNanos empty if not measured
     */
    Sample stop(long calls, List<Long> latencyNanos) throws IOException, InterruptedException {
        long nanos = System.nanoTime() - startNanos;
        double cpuMicros = server.cpuMicros() - startCpuMicros;
        double bytes = server.threads().isEmpty() ? 0 : allocatedBytesOnceIdle() - startBytes;
        double p99Nanos =
                latencyNanos.isEmpty() ? 0 : Quantiles.percentiles().index(99).compute(latencyNanos);
        return new Sample(calls * 1e9 / nanos, p99Nanos / 1e6, cpuMicros / calls, bytes / calls);
    }

    private long allocatedBytesOnceIdle() throws InterruptedException {
        long bytes = server.allocatedBytes();
        for (int poll = 0; poll < MAX_POLLS; poll++) {
            Thread.sleep(POLL_INTERVAL);
            long next = server.allocatedBytes();
            if (next - bytes < IDLE_BYTES) {
                break;
            }
            bytes = next;
        }
        return bytes;
    }
}

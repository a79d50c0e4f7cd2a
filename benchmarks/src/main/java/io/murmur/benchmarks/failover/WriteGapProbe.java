package io.murmur.benchmarks.failover;

import io.murmur.client.AsyncCache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Measures write unavailability: writes a few keys at a fixed rate, and times the gaps between acknowledgements. */
final class WriteGapProbe {

    private static final int KEYS = 6;
    private static final long INTERVAL_MILLIS = 10;
    private static final int MAX_IN_FLIGHT = 2_000;

    private final MurmurClient client;
    private final Supplier<Phase> phase;
    private final Map<String, Gap> longest = new ConcurrentHashMap<>();
    private final Map<String, Gap> longestWithoutStalls = new ConcurrentHashMap<>();
    private final DiskStallMonitor disk;
    private final long[] lastAckNanos = new long[KEYS];
    private final long[] stalledAtLastAck = new long[KEYS];
    private final AtomicInteger inFlight = new AtomicInteger();
    private final Thread thread = new Thread(this::run, "probe");
    private volatile boolean stopped;

    /** A phase of the benchmark, with its start time from {@link System#nanoTime()}. */
    record Phase(String title, long sinceNanos) {

        static Phase now(String title) {
            return new Phase(title, System.nanoTime());
        }
    }

    /** An interval in which no write to a key was acknowledged, with its end relative to the start of the phase. */
    record Gap(long millis, long endedAfterMillis) {

        static final Gap NONE = new Gap(0, 0);

        private static Gap longer(Gap one, Gap other) {
            return other.millis > one.millis ? other : one;
        }
    }

    /** Starts writing. {@code data} must be a directory on the nodes' disk. */
    WriteGapProbe(List<String> nodes, Supplier<Phase> phase, Path data) {
        disk = new DiskStallMonitor(data);
        MurmurClient.Builder builder = MurmurClient.builder();
        nodes.forEach(builder::seed);
        client = builder.build();
        this.phase = phase;
        thread.start();
    }

    private void run() {
        AsyncCache<String, String> cache =
                client.cache("default", Codec.string(), Codec.string()).async();
        while (!stopped) {
            for (int each = 0; each < KEYS && inFlight.get() < MAX_IN_FLIGHT; each++) {
                int key = each;
                inFlight.incrementAndGet();
                cache.put("probe-" + key, "written").whenComplete((result, failure) -> {
                    inFlight.decrementAndGet();
                    if (failure == null) {
                        onAcknowledged(key, System.nanoTime());
                    }
                });
            }
            try {
                TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private synchronized void onAcknowledged(int key, long now) {
        Phase current = phase.get();
        long stalled = disk.stalledNanos(now);
        if (lastAckNanos[key] != 0) {
            Gap gap = new Gap(millis(now - lastAckNanos[key]), millis(now - current.sinceNanos()));
            longest.merge(current.title(), gap, Gap::longer);
            long netMillis = gap.millis - millis(stalled - stalledAtLastAck[key]);
            longestWithoutStalls.merge(current.title(), new Gap(netMillis, gap.endedAfterMillis), Gap::longer);
        }
        stalledAtLastAck[key] = stalled;
        lastAckNanos[key] = now;
    }

    /** Returns the longest gap that ended during the given phase. */
    Gap longest(String phase) {
        return longest.getOrDefault(phase, Gap.NONE);
    }

    /** Returns the longest gap of the given phase, after subtracting disk stalls. */
    Gap longestWithoutStalls(String phase) {
        return longestWithoutStalls.getOrDefault(phase, Gap.NONE);
    }

    private static long millis(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
        disk.stop();
        client.close();
    }
}

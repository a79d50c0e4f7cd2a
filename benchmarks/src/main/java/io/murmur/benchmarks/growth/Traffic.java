package io.murmur.benchmarks.growth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.util.concurrent.Uninterruptibles;
import io.murmur.benchmarks.common.ClusterOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/**
 * Sends requests at a fixed rate until it is closed. Half of them read random keys, and the others write. A latency counts
 * from the time at which the request was due, so it includes the delay behind slow requests. Thread-safe.
 */
final class Traffic implements AutoCloseable {

    static final int REQUESTS_PER_SECOND = 2_000;

    private static final int CONNECTIONS = 32;
    private static final long INTERVAL_NANOS = 1_000_000_000L / REQUESTS_PER_SECOND;

    private final int keys;
    private final int ttlSeconds;
    private final long startNanos = System.nanoTime();
    private final AtomicLong sent = new AtomicLong();
    private final Queue<Latency> latencies = new ConcurrentLinkedQueue<>();
    private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile long endNanos;
    private volatile boolean isClosed;

    private record Latency(long request, long nanos) {}

    /**
     * Starts the requests.
     *
     * @param ttlSeconds if positive, every second write creates a key with this TTL; all other writes replace a random key
     */
    Traffic(int port, int keys, int ttlSeconds) {
        this.keys = keys;
        this.ttlSeconds = ttlSeconds;
        for (int connection = 0; connection < CONNECTIONS; connection++) {
            threads.add(Thread.ofPlatform().daemon().start(() -> run(port)));
        }
    }

    private void run(int port) {
        try (Jedis redis = ClusterOptions.connectRedis(port)) {
            while (!isClosed) {
                long request = sent.getAndIncrement();
                long dueNanos = startNanos + request * INTERVAL_NANOS;
                parkUntil(dueNanos);
                try {
                    send(redis, request);
                } catch (RuntimeException e) {
                    failures.add(e);
                }
                latencies.add(new Latency(request, System.nanoTime() - dueNanos));
            }
        }
    }

    private void send(Jedis redis, long request) {
        int number = ThreadLocalRandom.current().nextInt(keys);
        if (request % 2 == 0) {
            Entries.check(number, redis.get(Entries.key(number)));
        } else if (request % 4 == 1 && ttlSeconds > 0) {
            redis.set(
                    ("brief:" + request).getBytes(US_ASCII),
                    Entries.value(number),
                    SetParams.setParams().ex(ttlSeconds));
        } else {
            redis.set(Entries.key(number), Entries.value(number));
        }
    }

    private static void parkUntil(long nanos) {
        while (nanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(nanos - System.nanoTime());
        }
    }

    /** Returns when the requests have run for this time in total. */
    void runUntil(double seconds) {
        parkUntil(startNanos + (long) (seconds * 1e9));
    }

    /** Returns the time since the start, or the duration once closed. */
    double seconds() {
        return ((isClosed ? endNanos : System.nanoTime()) - startNanos) / 1e9;
    }

    /** Returns the 99th percentile of the completed requests that were due in a period, or NaN if there are none. */
    double p99Millis(double fromSeconds, double toSeconds) {
        long[] nanos = latencies.stream()
                .filter(it ->
                        it.request >= fromSeconds * REQUESTS_PER_SECOND && it.request < toSeconds * REQUESTS_PER_SECOND)
                .mapToLong(Latency::nanos)
                .sorted()
                .toArray();
        return LongStream.of(nanos)
                .skip(nanos.length * 99L / 100)
                .mapToDouble(it -> it / 1e6)
                .findFirst()
                .orElse(Double.NaN);
    }

    List<RuntimeException> failures() {
        return List.copyOf(failures);
    }

    /** Waits for the requests in flight. */
    @Override
    public void close() {
        endNanos = System.nanoTime();
        isClosed = true;
        threads.forEach(Uninterruptibles::joinUninterruptibly);
    }
}

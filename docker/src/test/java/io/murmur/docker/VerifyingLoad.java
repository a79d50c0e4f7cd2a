package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.BatchResult;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An open-loop load generator. At a fixed rate, it writes a new key and reads a previously acknowledged one, both at
 * QUORUM. {@link #assertNothingLost} verifies all acknowledged writes.
 */
final class VerifyingLoad implements PodLoad.Load, AutoCloseable {

    private static final int PAIRS_PER_SECOND = 100;
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final RequestOptions QUORUM =
            RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM).timeout(CALL_TIMEOUT);
    private static final int BATCH = 200;

    /** A completed operation. */
    record Completion(long startNanos, long endedNanos, boolean isWrite, String failure) {
        boolean failed() {
            return !failure.isEmpty();
        }

        Duration latency() {
            return Duration.ofNanos(endedNanos - startNanos);
        }
    }

    private final String name;
    private final MurmurClient client;
    private final Cache<String, String> cache;
    private final List<String> acknowledged = Collections.synchronizedList(new ArrayList<>());
    private final ConcurrentLinkedQueue<Completion> done = new ConcurrentLinkedQueue<>();
    private final ConcurrentLinkedQueue<String> wrongReads = new ConcurrentLinkedQueue<>();
    private final AtomicLong started = new AtomicLong();
    private final AtomicLong ended = new AtomicLong();
    private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

    /**
     * Starts the load immediately.
     *
     * @param name a key prefix, so that different loads use different keys
     */
    VerifyingLoad(String name, MurmurClient client) {
        this(name, client, PAIRS_PER_SECOND);
    }

    VerifyingLoad(String name, MurmurClient client, int pairsPerSecond) {
        this.name = name;
        this.client = client;
        this.cache = client.cache("default", Codec.string(), Codec.string());
        ticks.scheduleAtFixedRate(this::writeAndRead, 0, 1_000_000_000L / pairsPerSecond, TimeUnit.NANOSECONDS);
    }

    private void writeAndRead() {
        String key = name + "-" + started.get();
        recordOutcome(true, cache.async().put(key, valueOf(key), QUORUM).thenRun(() -> acknowledged.add(key)));
        if (!acknowledged.isEmpty()) {
            String known = acknowledged.get(ThreadLocalRandom.current().nextInt(acknowledged.size()));
            recordOutcome(false, cache.async().get(known, QUORUM).thenAccept(found -> check(known, found)));
        }
    }

    private void check(String key, Optional<String> found) {
        if (!found.equals(Optional.of(valueOf(key)))) {
            wrongReads.add(key + " is " + found);
        }
    }

    private void recordOutcome(boolean isWrite, CompletableFuture<Void> call) {
        started.incrementAndGet();
        long from = System.nanoTime();
        call.whenComplete((ignored, failure) -> {
            done.add(new Completion(from, System.nanoTime(), isWrite, failure == null ? "" : describe(failure)));
            ended.incrementAndGet();
        });
    }

    private static String describe(Throwable failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        return cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }

    private static String valueOf(String key) {
        return "value of " + key;
    }

    /** Returns the number of acknowledged writes so far. */
    @Override
    public int acknowledged() {
        return acknowledged.size();
    }

    /** Returns the key and value of one acknowledged write. */
    Map.Entry<String, String> firstAcknowledged() {
        String key = acknowledged.getFirst();
        return Map.entry(key, valueOf(key));
    }

    /** Waits until {@code more} further writes have been acknowledged. */
    void awaitWrites(int more) {
        int wanted = acknowledged.size() + more;
        Await.until(more + " more writes are acknowledged", ZoneCluster.TIMEOUT, () -> acknowledged.size() >= wanted);
    }

    /** Returns the completed operations that started at or after the given {@link System#nanoTime}. */
    List<Completion> since(long nanos) {
        return done.stream().filter(call -> call.startNanos() - nanos >= 0).toList();
    }

    @Override
    public List<String> failures() {
        return failures(List.copyOf(done));
    }

    static List<String> failures(List<Completion> calls) {
        return calls.stream()
                .filter(Completion::failed)
                .map(Completion::failure)
                .toList();
    }

    /** Returns the median latency of the successful writes. */
    static Duration medianWrite(List<Completion> calls) {
        List<Duration> times = calls.stream()
                .filter(call -> call.isWrite() && !call.failed())
                .map(Completion::latency)
                .sorted()
                .toList();
        return times.get(times.size() / 2);
    }

    /** Stops the load, and waits for in-flight operations. */
    @Override
    public void stop() {
        ticks.shutdown();
        try {
            if (!ticks.awaitTermination(10, TimeUnit.SECONDS)) {
                throw new AssertionError("the load generator did not stop within 10 s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
        Await.until("all calls have ended", CALL_TIMEOUT.plusSeconds(5), () -> ended.get() == started.get());
    }

    /** Verifies at QUORUM that no acknowledged write was lost. Call {@link #stop} first. */
    @Override
    public void assertNothingLost() {
        assertThat(wrongReads)
                .as("QUORUM reads that missed an acknowledged write")
                .isEmpty();
        Map<String, String> found = new HashMap<>();
        List<String> keys = new ArrayList<>(acknowledged);
        for (int from = 0; from < keys.size(); from += BATCH) {
            List<String> batchKeys = keys.subList(from, Math.min(keys.size(), from + BATCH));
            BatchResult<String, String> batch = cache.getAll(batchKeys, QUORUM);
            assertThat(batch.failed()).isEmpty();
            found.putAll(batch.succeeded());
        }
        assertThat(found).hasSize(keys.size());
        keys.forEach(key -> assertThat(found).containsEntry(key, valueOf(key)));
    }

    @Override
    public void close() {
        ticks.shutdownNow();
        client.close();
    }
}

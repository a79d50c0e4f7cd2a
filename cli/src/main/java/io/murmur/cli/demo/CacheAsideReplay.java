package io.murmur.cli.demo;

import io.murmur.client.AsyncCache;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Replays a trace as a cache-aside workload: gets each object, and puts it on a miss. A miss after an acknowledged put
 * counts as a lost write.
 *
 * <p>The load is a {@link ClosedLoop}. Thread-safe.
 */
final class CacheAsideReplay {

    private static final long MAX_MICROS = 60_000_000;

    private final AccessTrace trace;
    private final AsyncCache<byte[], byte[]> cache;
    private final RequestOptions options;

    private final Set<Integer> acknowledgedIds = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> errors = new TreeMap<>();
    private final Histogram getMicros = new Histogram(MAX_MICROS, 3);
    private final Histogram putMicros = new Histogram(MAX_MICROS, 3);

    private int done;
    private int hits;
    private int lost;
    private int wrong;

    CacheAsideReplay(AccessTrace trace, AsyncCache<byte[], byte[]> cache, RequestOptions options) {
        this.trace = trace;
        this.cache = cache;
        this.options = options;
    }

    /** Completed requests and hits so far. */
    record Counts(int done, int hits) {}

    /**
     * The results of a replay.
     *
     * @param acknowledgedIds ids of the objects whose put was acknowledged
     * @param lost reads that missed an acknowledged object
     * @param wrong reads that returned a wrong value
     * @param errors number of application-visible errors, by kind
     */
    record ReplayResult(
            Histogram getMicros,
            Histogram putMicros,
            int[] acknowledgedIds,
            int hits,
            int lost,
            int wrong,
            Map<String, Integer> errors) {

        int errorCount() {
            return errors.values().stream().mapToInt(Integer::intValue).sum();
        }
    }

    /** Starts the replay and returns a future that completes after the last request. Call only once. */
    CompletableFuture<ReplayResult> start(int maxInFlight) {
        return ClosedLoop.run(trace.size(), maxInFlight, request -> get(trace.id(request)))
                .thenApply(ignored -> outcome());
    }

    synchronized Counts counts() {
        return new Counts(done, hits);
    }

    private synchronized ReplayResult outcome() {
        return new ReplayResult(
                getMicros,
                putMicros,
                acknowledgedIds.stream().mapToInt(Integer::intValue).sorted().toArray(),
                hits,
                lost,
                wrong,
                errors);
    }

    private CompletableFuture<?> get(int id) {
        boolean acknowledgedBefore = acknowledgedIds.contains(id);
        long start = System.nanoTime();
        return cache.get(DemoObjects.key(id), options)
                .whenComplete((value, failure) -> onResponse("get", getMicros, start, failure))
                .thenCompose(value ->
                        isHit(id, value, acknowledgedBefore) ? CompletableFuture.completedFuture(null) : put(id))
                .whenComplete((ignored, failure) -> onRequestDone());
    }

    private synchronized boolean isHit(int id, Optional<byte[]> value, boolean acknowledgedBefore) {
        if (value.isPresent()) {
            hits++;
            wrong += Arrays.equals(value.get(), DemoObjects.value(id)) ? 0 : 1;
        } else {
            lost += acknowledgedBefore ? 1 : 0;
        }
        return value.isPresent();
    }

    private CompletableFuture<Void> put(int id) {
        long start = System.nanoTime();
        return cache.put(DemoObjects.key(id), DemoObjects.value(id), options)
                .whenComplete((result, failure) -> onResponse("put", putMicros, start, failure))
                .thenRun(() -> acknowledgedIds.add(id));
    }

    private synchronized void onRequestDone() {
        done++;
    }

    private synchronized void onResponse(String operation, Histogram micros, long start, @Nullable Throwable failure) {
        micros.recordValue(Math.min(MAX_MICROS, (System.nanoTime() - start) / 1000));
        if (failure != null) {
            error(operation, failure);
        }
    }

    private void error(String operation, Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        String kind = cause instanceof MurmurException named
                ? named.getClass().getSimpleName() + ", effect " + named.effect() + ": " + named.getMessage()
                : cause.toString();
        errors.merge(operation + ": " + kind, 1, Integer::sum);
    }
}

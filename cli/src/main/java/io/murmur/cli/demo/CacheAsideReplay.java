package io.murmur.cli.demo;

import io.murmur.client.AsyncCache;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Replays a trace as a cache-aside workload: gets each object, and puts it on a miss. A miss after an acknowledged put
 * counts as a lost write.
 *
 * <p>The load is a closed loop: each completed request starts the next one on the client's thread. Thread-safe; the
 * lock is contended only at startup and when progress is read.
 */
final class CacheAsideReplay {

    private static final long MAX_MICROS = 60_000_000;

    private final AccessTrace trace;
    private final AsyncCache<byte[], byte[]> cache;
    private final RequestOptions options;
    private final int maxInFlight;
    private final Set<Integer> acknowledgedIds = new HashSet<>();
    private final Map<String, Integer> errors = new TreeMap<>();
    private final Histogram getMicros = new Histogram(MAX_MICROS, 3);
    private final Histogram putMicros = new Histogram(MAX_MICROS, 3);
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private boolean isSending;
    private int next;
    private int pending;
    private int done;
    private int hits;
    private int lost;
    private int wrong;

    /**
     * Creates a replay of {@code trace} against {@code cache}.
     *
     * @param maxInFlight number of concurrent requests, at least 1
     */
    CacheAsideReplay(AccessTrace trace, AsyncCache<byte[], byte[]> cache, RequestOptions options, int maxInFlight) {
        this.trace = trace;
        this.cache = cache;
        this.options = options;
        this.maxInFlight = maxInFlight;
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
    CompletableFuture<ReplayResult> start() {
        sendMore();
        return ended.thenApply(ignored -> outcome());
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

    private synchronized void sendMore() {
        if (isSending) {
            // A request completed synchronously. Let the running loop send the next one, to avoid unbounded recursion.
            return;
        }
        isSending = true;
        while (pending < maxInFlight && next < trace.size()) {
            pending++;
            get(trace.id(next++));
        }
        isSending = false;
        if (pending == 0 && next == trace.size()) {
            ended.complete(null);
        }
    }

    private void get(int id) {
        boolean acknowledgedBefore = acknowledgedIds.contains(id);
        long start = System.nanoTime();
        cache.get(DemoObjects.key(id), options).whenComplete((value, failure) -> {
            synchronized (this) {
                record(getMicros, start);
                if (failure == null) {
                    onGetResult(id, value, acknowledgedBefore);
                } else {
                    error("get", failure);
                    onRequestDone();
                }
            }
        });
    }

    private void onGetResult(int id, Optional<byte[]> value, boolean acknowledgedBefore) {
        if (value.isPresent()) {
            hits++;
            wrong += Arrays.equals(value.get(), DemoObjects.value(id)) ? 0 : 1;
            onRequestDone();
        } else {
            lost += acknowledgedBefore ? 1 : 0;
            put(id);
        }
    }

    private void put(int id) {
        long start = System.nanoTime();
        cache.put(DemoObjects.key(id), DemoObjects.value(id), options).whenComplete((result, failure) -> {
            synchronized (this) {
                record(putMicros, start);
                if (failure == null) {
                    acknowledgedIds.add(id);
                } else {
                    error("put", failure);
                }
                onRequestDone();
            }
        });
    }

    private void onRequestDone() {
        pending--;
        done++;
        sendMore();
    }

    private static void record(Histogram micros, long start) {
        micros.recordValue(Math.min(MAX_MICROS, (System.nanoTime() - start) / 1000));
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

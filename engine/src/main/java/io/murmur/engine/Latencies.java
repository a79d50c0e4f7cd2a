package io.murmur.engine;

import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Latency histograms and failure counts of the requests that one shard coordinates. Not thread-safe: other threads must
 * use a {@link #snapshot} taken on the shard's event loop.
 */
public final class Latencies {

    private static final long[] BOUNDS_MICROS = {
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000,
        5_000_000
    };

    /** The request types that have a histogram. */
    public enum Operation {
        GET,
        PUT,
        DELETE,
        GET_ALL,
        PUT_ALL,
        DELETE_ALL,
        CHANGE,
        CHANGE_ALL,
        LIST_KEYS,
        CLEAR,
        GET_RING
    }

    /** The latency histogram of one operation. The buckets are not cumulative. */
    public static final class Histogram {
        private final long[] buckets = new long[BOUNDS_MICROS.length + 1];
        private long count;
        private long sumNanos;

        /** Returns the count of each bucket; see {@link Latencies#boundsMicros}. */
        public long[] buckets() {
            return buckets.clone();
        }

        /** Returns the total duration of all requests. */
        public long sumNanos() {
            return sumNanos;
        }

        void add(Histogram other) {
            for (int i = 0; i < buckets.length; i++) {
                buckets[i] += other.buckets[i];
            }
            count += other.count;
            sumNanos += other.sumNanos;
        }

        /** Adds the difference {@code to - from} to this histogram. */
        void add(Histogram to, Histogram from) {
            for (int i = 0; i < buckets.length; i++) {
                buckets[i] += to.buckets[i] - from.buckets[i];
            }
            count += to.count - from.count;
            sumNanos += to.sumNanos - from.sumNanos;
        }
    }

    private final Map<Operation, Histogram> histograms = new EnumMap<>(Operation.class);
    private final Map<String, Long> failures = new TreeMap<>();

    public Latencies() {
        for (Operation operation : Operation.values()) {
            histograms.put(operation, new Histogram());
        }
        // Start each counter at 0, so that rate queries also see the first failure.
        Failure.NAMES.forEach(name -> failures.put(name, 0L));
    }

    /** Returns the upper bounds of the buckets in microseconds. The last bucket is unbounded. */
    public static long[] boundsMicros() {
        return BOUNDS_MICROS.clone();
    }

    /** Returns an unmodifiable view of the histogram of each operation. */
    public Map<Operation, Histogram> histograms() {
        return Collections.unmodifiableMap(histograms);
    }

    /** Returns an unmodifiable view of the number of failed requests, by {@link Failure#name}. */
    public Map<String, Long> failures() {
        return Collections.unmodifiableMap(failures);
    }

    /** Records the duration of one request. */
    public void record(Operation operation, long nanos) {
        Histogram histogram = histogram(operation);
        histogram.count++;
        histogram.sumNanos += nanos;
        histogram.buckets[bucket(nanos / 1000)]++;
    }

    /** Records the duration of a request, and its failure if it failed. */
    public void recordRequest(ClientRequest request, ClientReply reply, long nanos) {
        if (!isLongPoll(request, reply)) {
            record(operation(request), nanos);
        }
        if (reply instanceof ClientReply.One one
                && one.result() instanceof ClientReply.Failed failed
                && !ClientReply.isSuperseded(failed)) {
            recordFailure(failed.failure());
        } else if (reply instanceof ClientReply.Many many) {
            for (ClientReply.Result result : many.results()) {
                if (result instanceof ClientReply.Failed failed
                        && !failed.equals(ClientReply.Failed.REPLY_FULL)
                        && !ClientReply.isSuperseded(failed)) {
                    recordFailure(failed.failure());
                    return;
                }
            }
        }
    }

    /** Returns whether the reply was delayed on purpose, because the client is waiting for a lock. */
    private static boolean isLongPoll(ClientRequest request, ClientReply reply) {
        return request instanceof ClientRequest.AtomicUpdate change
                && change.operation() instanceof AcquireLease acquire
                && acquire.waitMillis() > 0
                && reply instanceof ClientReply.One one
                && one.result() instanceof ClientReply.Changed changed
                && !changed.applied();
    }

    /** Counts one failed request. */
    void recordFailure(Failure failure) {
        failures.merge(failure.name(), 1L, Long::sum);
    }

    private Histogram histogram(Operation operation) {
        return Objects.requireNonNull(histograms.get(operation));
    }

    private static Operation operation(ClientRequest request) {
        return switch (request) {
            case ClientRequest.Get ignored -> Operation.GET;
            case ClientRequest.Put ignored -> Operation.PUT;
            case ClientRequest.Delete ignored -> Operation.DELETE;
            case ClientRequest.GetAll ignored -> Operation.GET_ALL;
            case ClientRequest.PutAll ignored -> Operation.PUT_ALL;
            case ClientRequest.BulkPut ignored -> Operation.PUT_ALL;
            case ClientRequest.DeleteAll ignored -> Operation.DELETE_ALL;
            case ClientRequest.AtomicUpdate ignored -> Operation.CHANGE;
            case ClientRequest.AcquireTag ignored -> Operation.GET;
            case ClientRequest.Clear ignored -> Operation.CLEAR;
            case ClientRequest.ManageCache ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.Transfer ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.PubSub ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.GetKeys ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.GetChanges ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.GetInvalidations ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.Commit ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.Preview ignored ->
                throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.View ignored -> throw new IllegalStateException("request type has no latency histogram");
            case ClientRequest.GetRing ignored -> Operation.GET_RING;
        };
    }

    private static int bucket(long micros) {
        int bucket = 0;
        while (bucket < BOUNDS_MICROS.length && micros > BOUNDS_MICROS[bucket]) {
            bucket++;
        }
        return bucket;
    }

    public void add(Latencies other) {
        other.histograms.forEach((operation, histogram) -> histogram(operation).add(histogram));
        other.failures.forEach((name, count) -> failures.merge(name, count, Long::sum));
    }

    /** Returns the latencies recorded since an earlier snapshot, without failure counts. */
    public Latencies since(Latencies earlier) {
        Latencies since = new Latencies();
        histograms.forEach((operation, now) -> since.histogram(operation).add(now, earlier.histogram(operation)));
        return since;
    }

    /** Returns the number of requests, excluding ring lookups. */
    public long requests() {
        return dataRequestHistogram().count;
    }

    /**
     * Estimates a latency quantile by linear interpolation within a bucket, excluding ring lookups. Returns 0 if there
     * were no requests.
     *
     * @param quantile the quantile, greater than 0 and at most 1
     */
    public long quantileMicros(double quantile) {
        Histogram all = dataRequestHistogram();
        double left = quantile * all.count;
        for (int i = 0; i < all.buckets.length && all.count > 0; i++) {
            if (left <= all.buckets[i]) {
                long from = i == 0 ? 0 : BOUNDS_MICROS[i - 1];
                // The last bucket has no upper bound, so report its lower bound.
                long to = i == BOUNDS_MICROS.length ? from : BOUNDS_MICROS[i];
                return from + Math.round((to - from) * left / all.buckets[i]);
            }
            left -= all.buckets[i];
        }
        return 0;
    }

    private Histogram dataRequestHistogram() {
        Histogram all = new Histogram();
        histograms.forEach((operation, histogram) -> {
            if (operation != Operation.GET_RING) {
                all.add(histogram);
            }
        });
        return all;
    }

    public Latencies snapshot() {
        Latencies copy = new Latencies();
        copy.add(this);
        return copy;
    }
}

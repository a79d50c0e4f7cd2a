package io.murmur.engine;

import io.murmur.model.stats.DurationHistogram;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Latency histograms and failure counts of the requests that one shard coordinates. Not thread-safe: other threads must
 * use a {@link #snapshot} taken on the shard's event loop.
 */
public final class Latencies {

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

    private static final Set<String> CLIENT_FAILURES = Set.of("bad-request", "forbidden", "stale-ring");

    private final Map<Operation, DurationHistogram> histograms = new EnumMap<>(Operation.class);
    private final Map<String, Long> failures = new TreeMap<>();

    public Latencies() {
        for (Operation operation : Operation.values()) {
            histograms.put(operation, new DurationHistogram());
        }
        // Start each counter at 0, so that rate queries also see the first failure.
        Failure.NAMES.forEach(name -> failures.put(name, 0L));
    }

    /** Returns an unmodifiable view of the histogram of each operation. */
    public Map<Operation, DurationHistogram> histograms() {
        return Collections.unmodifiableMap(histograms);
    }

    /** Returns an unmodifiable view of the number of failed requests, by {@link Failure#name}. */
    public Map<String, Long> failures() {
        return Collections.unmodifiableMap(failures);
    }

    /** Records the duration of one request. */
    public void record(Operation operation, long nanos) {
        histogram(operation).record(nanos);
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

    private DurationHistogram histogram(Operation operation) {
        return Objects.requireNonNull(histograms.get(operation));
    }

    private static IllegalStateException unmeasured(ClientRequest request) {
        return new IllegalStateException("request type has no latency histogram: " + request.name());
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
            case ClientRequest.GetRing ignored -> Operation.GET_RING;
            case ClientRequest.ManageCache ignored -> throw unmeasured(request);
            case ClientRequest.Transfer ignored -> throw unmeasured(request);
            case ClientRequest.PubSub ignored -> throw unmeasured(request);
            case ClientRequest.GetChanges ignored -> throw unmeasured(request);
            case ClientRequest.GetInvalidations ignored -> throw unmeasured(request);
            case ClientRequest.Commit ignored -> throw unmeasured(request);
            case ClientRequest.Preview ignored -> throw unmeasured(request);
            case ClientRequest.View ignored -> throw unmeasured(request);
            case ClientRequest.GetKeys _, ClientRequest.CountKeys _, ClientRequest.Script _ ->
                throw unmeasured(request);
        };
    }

    public void add(Latencies other) {
        other.histograms.forEach((operation, histogram) -> histogram(operation).add(histogram));
        other.failures.forEach((name, count) -> failures.merge(name, count, Long::sum));
    }

    /** Returns the latencies and failures recorded since an earlier snapshot. */
    public Latencies since(Latencies earlier) {
        Latencies since = new Latencies();
        histograms.forEach(
                (operation, now) -> since.histogram(operation).add(now).subtract(earlier.histogram(operation)));
        failures.forEach((name, count) -> since.failures.put(name, count - earlier.failures.getOrDefault(name, 0L)));
        return since;
    }

    /** Returns the number of failed requests, excluding those that the client has caused. */
    public long errors() {
        return failures.entrySet().stream()
                .filter(failure -> !CLIENT_FAILURES.contains(failure.getKey()))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    /** Returns the number of requests, excluding ring lookups. */
    public long requests() {
        return dataRequestHistogram().count();
    }

    /** Estimates a latency quantile in (0, 1], excluding ring lookups. Returns 0 if there were no requests. */
    public long quantileMicros(double quantile) {
        return dataRequestHistogram().quantileMicros(quantile);
    }

    private DurationHistogram dataRequestHistogram() {
        DurationHistogram all = new DurationHistogram();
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

package io.murmur.benchmarks.cost;

import com.google.common.math.Quantiles;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Measures a server's CPU time and its {@link Counter}s, from the meter's creation until {@link #stop}. */
final class Meter {
    private final Server server;
    private final Map<Counter, Double> startCounts;
    private final double startCpuMicros;
    private final long startNanos;

    Meter(Server server) throws IOException, InterruptedException {
        NodeCounters counters = server.counters();
        this.server = server;
        this.startCounts = counters == null ? Map.of() : counters.before();
        this.startCpuMicros = server.cpuMicros();
        this.startNanos = System.nanoTime();
    }

    /**
     * Returns the figures per call.
     *
     * @param latencyNanos empty if not measured
     */
    Sample stop(long calls, List<Long> latencyNanos) throws IOException, InterruptedException {
        long nanos = System.nanoTime() - startNanos;
        double cpuMicros = server.cpuMicros() - startCpuMicros;
        Map<Counter, Double> counts = new EnumMap<>(Counter.class);
        NodeCounters counters = server.counters();
        if (counters != null) {
            counts.putAll(counters.after());
            counts.replaceAll((counter, total) -> (total - startCounts.getOrDefault(counter, 0.0)) / calls);
        }
        double p99Nanos =
                latencyNanos.isEmpty() ? 0 : Quantiles.percentiles().index(99).compute(latencyNanos);
        return new Sample(calls * 1e9 / nanos, p99Nanos / 1e6, cpuMicros / calls, counts);
    }
}

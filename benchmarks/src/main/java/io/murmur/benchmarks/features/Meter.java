package io.murmur.benchmarks.features;

import io.murmur.benchmarks.loads.Outcome;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;

/** Measures a server's CPU time and its {@link Counter}s, from the meter's creation until {@link #stop}. */
final class Meter {
    private final Server server;
    private final Map<Counter, Double> startCounts;
    private final double startCpuMicros;

    Meter(Server server) throws IOException, InterruptedException {
        NodeCounters counters = server.counters();
        this.server = server;
        this.startCounts = counters == null ? Map.of() : counters.before();
        this.startCpuMicros = server.cpuMicros();
    }

    /** Returns the figures per call. */
    Sample stop(Outcome outcome) throws IOException, InterruptedException {
        long calls = outcome.calls();
        double cpuMicros = server.cpuMicros() - startCpuMicros;
        Map<Counter, Double> counts = new EnumMap<>(Counter.class);
        NodeCounters counters = server.counters();
        if (counters != null) {
            counts.putAll(counters.after());
            counts.replaceAll((counter, total) -> (total - startCounts.getOrDefault(counter, 0.0)) / calls);
        }
        return new Sample(calls * 1e9 / outcome.nanos(), outcome.p99Millis(), cpuMicros / calls, counts);
    }
}

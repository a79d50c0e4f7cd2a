package io.murmur.benchmarks.cost;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.math.Quantiles;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * One measurement. The p99 is 0 if not measured. The CPU time is per successful call, summed over all processes.
 *
 * @param errors the message of each failed call
 */
record Sample(double callsPerSecond, double p99Millis, double cpuMicros, List<String> errors) {
    Sample(double callsPerSecond, double p99Millis, double cpuMicros) {
        this(callsPerSecond, p99Millis, cpuMicros, List.of());
    }

    /** Computes a sample from the totals of a turn. */
    static Sample of(long calls, long nanos, List<Long> latencyNanos, double totalCpuMicros) {
        double p99Nanos =
                latencyNanos.isEmpty() ? 0 : Quantiles.percentiles().index(99).compute(latencyNanos);
        return new Sample(calls * 1e9 / nanos, p99Nanos / 1e6, totalCpuMicros / calls);
    }

    Sample withErrors(Collection<String> messages) {
        return new Sample(callsPerSecond, p99Millis, cpuMicros, List.copyOf(messages));
    }

    /**
     * Takes the median of each metric separately, because a flush distorts the p99 more than the CPU time. Keeps the
     * errors of all turns.
     */
    static Sample median(List<Sample> turns) {
        return new Sample(
                median(turns, Sample::callsPerSecond),
                median(turns, Sample::p99Millis),
                median(turns, Sample::cpuMicros),
                turns.stream().flatMap(turn -> turn.errors().stream()).toList());
    }

    /** Returns the median of each server's turns, by server name. */
    static Map<String, Sample> medians(ListMultimap<String, Sample> turns) {
        return Maps.transformValues(Multimaps.asMap(turns), Sample::median);
    }

    private static double median(List<Sample> turns, ToDoubleFunction<Sample> metric) {
        return Quantiles.median().compute(turns.stream().mapToDouble(metric).toArray());
    }
}

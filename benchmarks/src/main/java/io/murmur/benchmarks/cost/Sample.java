package io.murmur.benchmarks.cost;

import com.google.common.math.Quantiles;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** One measurement. The p99 is 0 if not measured. The CPU time is per command, summed over all processes. */
record Sample(double callsPerSecond, double p99Millis, double cpuMicros) {
    /** Takes the median of each metric separately, because a flush distorts the p99 more than the CPU time. */
    static Sample median(List<Sample> turns) {
        return new Sample(
                median(turns, Sample::callsPerSecond),
                median(turns, Sample::p99Millis),
                median(turns, Sample::cpuMicros));
    }

    private static double median(List<Sample> turns, ToDoubleFunction<Sample> metric) {
        return Quantiles.median().compute(turns.stream().mapToDouble(metric).toArray());
    }
}

package io.murmur.benchmarks.features;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.math.Quantiles;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * One measurement. The CPU time and the counts are per call, summed over all processes.
 *
 * @param p99Millis 0 if not measured
 * @param counts empty if not measured
 */
record Sample(double callsPerSecond, double p99Millis, double cpuMicros, Map<Counter, Double> counts) {

    /** Returns the fields of a JSON result. */
    Map<String, Object> fields(Line line, String server) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("row", line.row().name());
        fields.put("size", line.size().name());
        fields.put("server", server);
        fields.put("callsPerSecond", callsPerSecond);
        fields.put("p99Millis", p99Millis);
        fields.put("cpuMicros", cpuMicros);
        counts.forEach((counter, count) -> fields.put(counter.field(), count));
        return fields;
    }

    /** Returns a count per call, or 0 if it was not measured. */
    double count(Counter counter) {
        return counts.getOrDefault(counter, 0.0);
    }

    /**
     * Takes the median of each time separately, because a flush distorts the p99 more than the CPU time. Takes the mean
     * counts of all calls, because the median would omit flushes and compactions.
     */
    static Sample median(List<Sample> turns) {
        double calls = sum(turns, Sample::callsPerSecond);
        return new Sample(
                median(turns, Sample::callsPerSecond),
                median(turns, Sample::p99Millis),
                median(turns, Sample::cpuMicros),
                Maps.toMap(
                        turns.getFirst().counts().keySet(),
                        counter -> sum(turns, turn -> turn.count(counter) * turn.callsPerSecond()) / calls));
    }

    /** Returns the median of each server's turns, by server name. */
    static Map<String, Sample> medians(ListMultimap<String, Sample> turns) {
        return Maps.transformValues(Multimaps.asMap(turns), Sample::median);
    }

    private static double sum(List<Sample> turns, ToDoubleFunction<Sample> metric) {
        return turns.stream().mapToDouble(metric).sum();
    }

    private static double median(List<Sample> turns, ToDoubleFunction<Sample> metric) {
        return Quantiles.median().compute(turns.stream().mapToDouble(metric).toArray());
    }
}

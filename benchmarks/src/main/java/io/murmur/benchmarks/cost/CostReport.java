package io.murmur.benchmarks.cost;

import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/** Formats the result tables. The current build's figures are followed by their ratio to the baseline. */
final class CostReport {
    static final String SYNCED_PEER = "peer, synced";

    private final Results page;

    CostReport(Results page) {
        this.page = page;
    }

    void startTable() {
        page.header(
                "load", "server", "commands/s", "p99, ms", "total server CPU, µs/command", "allocated, bytes/command");
    }

    /** Adds a line for each server. */
    void add(String load, Map<String, Sample> servers) {
        servers.forEach((server, sample) -> {
            page.row(cells(load, server, servers).toArray());
            page.fact(fields("cost", load, server, sample));
        });
    }

    /** Adds a table with each server's peak resident memory in bytes. */
    void addMemory(Map<String, Long> servers) {
        page.header("server", "peak resident memory (VmHWM) of the largest process, MiB");
        addSizes("peak resident memory", "peakResidentBytes", servers);
    }

    /** Adds a table with each server's disk space in bytes. */
    void addDiskSpace(Map<String, Long> servers) {
        page.header("server", "mean disk space of a node with a full cache of 64 MiB, MiB");
        addSizes("disk space", "diskBytes", servers);
    }

    private void addSizes(String load, String field, Map<String, Long> servers) {
        servers.forEach((server, bytes) -> {
            page.row(server, cell("%,.0f", server, servers, size -> size / (double) (1 << 20)));
            Map<String, Object> fields = fields("cost", load, server);
            fields.put(field, bytes);
            page.fact(fields);
        });
    }

    /** Formats a server's line: the load, the server, and its throughput, p99, CPU time and allocation. */
    static List<String> cells(String load, String server, Map<String, Sample> servers) {
        Sample sample = Objects.requireNonNull(servers.get(server));
        return List.of(
                load,
                server,
                cell(sample.callsPerSecond() < 100 ? "%.2f" : "%,.0f", server, servers, Sample::callsPerSecond),
                sample.p99Millis() > 0 ? cell("%,.1f", server, servers, Sample::p99Millis) : "",
                cell("%,.1f", server, servers, Sample::cpuMicros),
                sample.allocatedBytes() > 0 ? cell("%,.0f", server, servers, Sample::allocatedBytes) : "");
    }

    /** Formats one figure of a server, followed by its ratio to the baseline for the current build. */
    static <T> String cell(String format, String server, Map<String, T> servers, ToDoubleFunction<T> metric) {
        double figure = metric.applyAsDouble(Objects.requireNonNull(servers.get(server)));
        T baseline = servers.get(Build.BASELINE);
        return baseline != null && server.equals(Build.CURRENT)
                ? String.format(Locale.ROOT, format + " (%.3f×)", figure, figure / metric.applyAsDouble(baseline))
                : String.format(Locale.ROOT, format, figure);
    }

    /** Returns the fields of a server's JSON line, in a modifiable map. */
    static Map<String, Object> fields(String benchmark, String load, String server, Sample sample) {
        Map<String, Object> fields = fields(benchmark, load, server);
        fields.put("callsPerSecond", sample.callsPerSecond());
        fields.put("p99Millis", sample.p99Millis());
        fields.put("cpuMicros", sample.cpuMicros());
        if (sample.allocatedBytes() > 0) {
            fields.put("allocatedBytes", sample.allocatedBytes());
        }
        return fields;
    }

    private static Map<String, Object> fields(String benchmark, String load, String server) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("benchmark", benchmark);
        fields.put("load", load);
        fields.put("server", server);
        return fields;
    }
}

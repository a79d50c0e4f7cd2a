package io.murmur.benchmarks.cost;

import java.util.ArrayList;
import java.util.StringJoiner;
import java.util.stream.Stream;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/** Formats the result tables. The current build's figures are followed by their ratios to the references. */
final class CostReport {
    static final String SYNCED_PEER = "peer, synced";

    private final Results page;
    private final List<String> references;

    /** Creates a report with ratios to the named servers, in this order. */
    CostReport(Results page, List<String> references) {
        this.page = page;
        this.references = List.copyOf(references);
    }

    void startTable(String... extraColumns) {
        List<String> columns = new ArrayList<>(List.of("load", "server", "calls/s", "p99, ms", "server CPU, µs/call"));
        Stream.of(Counter.values()).map(Counter::title).forEach(columns::add);
        columns.addAll(List.of(extraColumns));
        page.header(columns.toArray(String[]::new));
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

    /** Formats a server's line: the load, the server, and its throughput, p99, CPU time and counts. */
    List<String> cells(String load, String server, Map<String, Sample> servers) {
        Sample sample = Objects.requireNonNull(servers.get(server));
        List<String> cells = new ArrayList<>(List.of(
                load,
                server,
                cell(sample.callsPerSecond() < 100 ? "%.2f" : "%,.0f", server, servers, Sample::callsPerSecond),
                sample.p99Millis() > 0 ? cell("%,.1f", server, servers, Sample::p99Millis) : "",
                cell("%,.1f", server, servers, Sample::cpuMicros)));
        for (Counter counter : Counter.values()) {
            boolean isMeasured = sample.counts().containsKey(counter);
            cells.add(isMeasured ? cell(counter.format(), server, servers, each -> each.count(counter)) : "");
        }
        return cells;
    }

    /** Formats one figure of a server. That of the current build is followed by its ratio to each reference. */
    <T> String cell(String format, String server, Map<String, T> servers, ToDoubleFunction<T> metric) {
        double figure = metric.applyAsDouble(Objects.requireNonNull(servers.get(server)));
        StringJoiner ratios = new StringJoiner(", ", " (", ")").setEmptyValue("");
        for (String name : references) {
            T reference = servers.get(name);
            if (reference != null && server.equals(Build.CURRENT)) {
                double ratio = figure / metric.applyAsDouble(reference);
                ratios.add(Double.isFinite(ratio) ? String.format(Locale.ROOT, "%.3f×", ratio) : "-");
            }
        }
        return String.format(Locale.ROOT, format, figure) + ratios;
    }

    /** Returns the fields of a server's JSON line, in a modifiable map. */
    static Map<String, Object> fields(String benchmark, String load, String server, Sample sample) {
        Map<String, Object> fields = fields(benchmark, load, server);
        fields.put("callsPerSecond", sample.callsPerSecond());
        fields.put("p99Millis", sample.p99Millis());
        fields.put("cpuMicros", sample.cpuMicros());
        sample.counts().forEach((counter, count) -> fields.put(counter.field(), count));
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

package io.murmur.benchmarks.features;

import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Formats the tables of {@code bench cost}. The current build's figures have ratios to the references. */
final class CostReport {
    private final Results page;
    private final List<String> references;

    /** Creates a report with ratios to the named servers, in this order. */
    CostReport(Results page, List<String> references) {
        this.page = page;
        this.references = List.copyOf(references);
    }

    void startTable() {
        List<String> columns = new ArrayList<>(List.of("row", "server", "calls/s", "p99, ms", "server CPU, µs/call"));
        Stream.of(Counter.values()).map(Counter::title).forEach(columns::add);
        page.header(columns.toArray(String[]::new));
    }

    /** Adds a line for each server. */
    void add(Line line) {
        Map<String, Sample> servers = line.medians();
        servers.forEach((server, sample) -> {
            page.row(cells(line.row().name(), server, servers).toArray());
            page.fact(sample.fields(line, server));
        });
    }

    /** Adds a table with each server's peak resident memory in bytes. */
    void addMemory(Map<String, Long> servers) {
        page.header("server", "peak resident memory (VmHWM) of the largest process, MiB");
        servers.forEach((server, bytes) -> {
            page.row(server, cell("%,.0f", server, servers, size -> size / (double) (1 << 20)));
            page.fact(Map.of("server", server, "peakResidentBytes", bytes));
        });
    }

    /** Formats a server's line: the load, the server, and its throughput, p99, CPU time and counts. */
    private List<String> cells(String load, String server, Map<String, Sample> servers) {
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
    private <T> String cell(String format, String server, Map<String, T> servers, ToDoubleFunction<T> metric) {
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
}

package io.murmur.benchmarks.cost;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Formats the table of {@link CostReport} with two more columns: the ratio to the peer, and the errors. */
final class TransactionsReport {
    private final Results page;
    private final CostReport costs;
    private boolean hasCurrentBuildFailed;

    TransactionsReport(Results page, List<String> references) {
        this.page = page;
        this.costs = new CostReport(page, references);
    }

    void startTable() {
        costs.startTable("throughput / peer's", "errors");
    }

    /** Adds a line for each server. */
    void add(String load, Map<String, Sample> servers) {
        Sample peer = servers.get(CostReport.SYNCED_PEER);
        servers.forEach((server, sample) -> {
            Map<String, Long> errors = sample.errors().stream()
                    .collect(groupingBy(message -> message.split(" ", 2)[0], TreeMap::new, counting()));
            List<String> cells = new ArrayList<>(costs.cells(load, server, servers));
            cells.add(
                    peer == null
                            ? ""
                            : String.format(Locale.ROOT, "%.3f", sample.callsPerSecond() / peer.callsPerSecond()));
            cells.add(errors.isEmpty() ? "0" : describe(errors));
            page.row(cells.toArray());
            Map<String, Object> fields = CostReport.fields("transactions", load, server, sample);
            fields.put("errors", errors);
            page.fact(fields);
            hasCurrentBuildFailed |= server.equals(Build.CURRENT) && !errors.isEmpty();
        });
    }

    private static String describe(Map<String, Long> errors) {
        return errors.entrySet().stream()
                .map(error -> error.getValue() + " " + error.getKey())
                .collect(joining(", "));
    }

    /** Returns whether the current build replied with an error in any row. */
    boolean hasCurrentBuildFailed() {
        return hasCurrentBuildFailed;
    }
}

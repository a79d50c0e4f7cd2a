package io.murmur.benchmarks.cost;

import static io.murmur.benchmarks.common.RowOptions.alternate;

import com.google.common.collect.Lists;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures operations on many keys or on a whole cache, optionally beside another build of Murmur. */
@Command(
        name = "scans",
        sortOptions = false,
        description = {
            "Measure scans, change feeds and multi-key requests, compared with another build.",
            "Needs redis-cli on the path."
        },
        footer = {"", "Example: ./murmur bench scans --baseline ../murmur-before"})
public final class ScansCommand extends RowBenchmark<ScanLoads> {

    @Option(names = "--keys", description = "number of keys that DBSIZE counts (default: ${DEFAULT-VALUE})")
    private int keys = 5_000_000;

    ScansCommand() {
        super(new RowOptions(Lists.transform(ScanLoads.ROWS, Row::name), 15, 6, 2));
    }

    @Override
    protected Results prepare() throws IOException {
        options().check();
        return newPage("Scans and multi-key requests");
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        page.header("load", "server", "elapsed, ms", "total CPU, ms");
        CostReport report = new CostReport(page, references());
        List<ScanLoads> builds = new ArrayList<>();
        for (Build build : builds()) {
            builds.add(new ScanLoads(build, start(build), keys, options().time()));
            closeAtEnd(builds.getLast());
        }
        int nodes = builds.getFirst().server().ports().size();
        Map<Row<ScanLoads>, Integer> fixedTurns = Map.of(ScanLoads.FEED_KILL, nodes, ScanLoads.DBSIZE, 1);
        for (Row<ScanLoads> row : selected(ScanLoads.ROWS)) {
            if (row.equals(ScanLoads.SCAN) || row.equals(ScanLoads.BATCH)) {
                warmUp(List.of(row), builds);
            }
            Map<String, Sample> samples = measure(
                    row,
                    alternate(builds, fixedTurns.getOrDefault(row, options().turns())));
            samples.forEach((server, sample) -> {
                page.row(
                        row.title(),
                        server,
                        report.cell("%,.2f", server, samples, one -> 1000 / one.callsPerSecond()),
                        report.cell("%,.2f", server, samples, one -> one.cpuMicros() / 1000));
                page.fact(CostReport.fields("scans", row.title(), server, sample));
            });
        }
        return true;
    }
}

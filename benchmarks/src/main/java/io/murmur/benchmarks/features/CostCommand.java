package io.murmur.benchmarks.features;

import com.google.common.collect.Lists;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import io.murmur.benchmarks.loads.Row;
import io.murmur.benchmarks.loads.Rows;
import io.murmur.benchmarks.loads.Size;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures a few rows in detail, with data of any size. */
@Command(
        name = "cost",
        sortOptions = false,
        description = {
            "Measure the CPU time and the work of each call, beside another build, shape or peer.",
            "Runs rows of 'features' on uniformly chosen keys, and counts the allocation, packets between nodes, system"
                    + " calls, context switches and fsyncs of all nodes.",
            "Needs ss on the path, and whatever 'features' needs for the selected rows and peers."
        },
        footer = {"", "Example: ./murmur bench cost --rows set,get --shards 4 --against shards=1 --no-peer"})
public final class CostCommand extends RowBenchmark {
    private static final int DATABASE = 3;

    @Option(names = "--clients", description = "connections, threads or requests in flight (default: ${DEFAULT-VALUE})")
    private int clients = 64;

    @Option(names = "--keys", description = "number of keys (default: ${DEFAULT-VALUE})")
    private int keys = 100_000;

    @Option(names = "--value-bytes", description = "value size (default: ${DEFAULT-VALUE})")
    private int valueBytes = 100;

    @Option(
            names = "--elements",
            description = "elements of a collection, or keys of a scanned database (default: ${DEFAULT-VALUE})")
    private int elements = 100_000;

    @Option(names = "--batch", description = "keys of a call that has several (default: ${DEFAULT-VALUE})")
    private int batch = 20;

    CostCommand() {
        super(new RowOptions(Lists.transform(Rows.ALL, Row::name), List.of("set", "get", "set-pipelined"), 10, 6, 1));
    }

    @Override
    String title() {
        return "The cost of a call";
    }

    @Override
    List<Size> sizes() throws IOException {
        require(clients > 0 && batch > 0, "--clients and --batch must be at least 1");
        require(
                keys >= batch && elements >= batch,
                "--keys and --elements must be at least --batch, which is " + batch);
        require(valueBytes >= Size.MIN_VALUE_BYTES, "--value-bytes must be at least " + Size.MIN_VALUE_BYTES);
        return List.of(new Size(
                "uniform",
                DATABASE,
                clients,
                Size.KeyPattern.UNIFORM,
                keys,
                valueBytes,
                valueBytes,
                1,
                elements,
                batch));
    }

    @Override
    boolean hasCounters() {
        return true;
    }

    @Override
    List<String> clientOptions() {
        return List.of();
    }

    @Override
    void report(Results page, List<Line> lines, List<Server> servers) throws IOException {
        CostReport report = new CostReport(page, references());
        report.startTable();
        lines.forEach(report::add);
        Map<String, Long> peaks = new LinkedHashMap<>();
        for (Server server : servers) {
            peaks.put(server.name(), server.peakResidentBytes());
        }
        report.addMemory(peaks);
    }
}

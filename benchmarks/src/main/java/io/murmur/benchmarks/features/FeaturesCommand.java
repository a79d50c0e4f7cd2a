package io.murmur.benchmarks.features;

import com.google.common.collect.Lists;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import io.murmur.benchmarks.loads.Row;
import io.murmur.benchmarks.loads.Rows;
import io.murmur.benchmarks.loads.Size;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures all rows with small and large data, and ranks them by their ratio to a peer. */
@Command(
        name = "features",
        sortOptions = false,
        description = {
            "Time each feature through each interface, beside Valkey and Hazelcast.",
            "Runs every row with small and large data, checks the results, and ends with the worst ratios to a peer."
                    + " Takes about seven minutes. Exits with 1 after an error or a wrong result.",
            "Needs valkey-server and valkey-cli on the path. Hazelcast needs \"mvn -Ppeers -DskipTests package\"."
                    + " The BullMQ rows need Node.js and testing/redis-compatibility/queues/install."
        },
        footer = {"", "Example: ./murmur bench features --rows 'java-*,zincrby' --sizes large --seconds 2"})
public final class FeaturesCommand extends RowBenchmark {
    private static final Map<String, Size> SIZES = Map.of("small", Size.SMALL, "large", Size.LARGE);

    @Option(
            names = "--sizes",
            paramLabel = "SIZE",
            split = ",",
            defaultValue = "small,large",
            description = "sizes to measure (default: ${DEFAULT-VALUE})")
    private List<String> sizes = List.of();

    FeaturesCommand() {
        super(new RowOptions(Lists.transform(Rows.ALL, Row::name), List.of("*"), 1, 3, 0.12));
    }

    @Override
    String title() {
        return "Each feature through each interface";
    }

    @Override
    List<Size> sizes() throws IOException {
        require(SIZES.keySet().containsAll(sizes), "--sizes takes small and large, not " + String.join(",", sizes));
        return sizes.stream().distinct().map(SIZES::get).toList();
    }

    @Override
    boolean hasCounters() {
        return false;
    }

    /** The optimizing compilers of three clients would compete with the servers for the whole run. */
    @Override
    List<String> clientOptions() {
        return List.of("-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=256m");
    }

    @Override
    void report(Results page, List<Line> lines, List<Server> servers) {
        new FeaturesReport(page, Lists.transform(servers, Server::name)).add(lines);
    }
}

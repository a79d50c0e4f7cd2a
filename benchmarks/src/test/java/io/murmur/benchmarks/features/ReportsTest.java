package io.murmur.benchmarks.features;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.loads.Rows;
import io.murmur.benchmarks.loads.Size;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReportsTest {
    private final StringWriter out = new StringWriter();
    private final Results page = new Results(new PrintWriter(out), "title", "command", "versions");

    @Test
    void showsRatiosToEachReferenceForCurrentBuildOnly() {
        Line line = line("set", Size.SMALL);
        line.add("Murmur", new Sample(2000, 3, 90, Map.of(Counter.FSYNCS, 0.3)));
        line.add("baseline", new Sample(1000, 4, 45, Map.of(Counter.FSYNCS, 0.0)));
        line.add("shards=1", new Sample(4000, 1, 30, Map.of(Counter.FSYNCS, 0.1)));

        new CostReport(page, List.of("baseline", "shards=1")).add(line);

        assertThat(out.toString().lines())
                .contains(
                        "| set | Murmur | 2,000 (2.000×, 0.500×) | 3.0 (0.750×, 3.000×) | 90.0 (2.000×, 3.000×) |"
                                + "  |  |  |  | 0.3000 (-, 3.000×) |",
                        "| set | shards=1 | 4,000 | 1.0 | 30.0 |  |  |  |  | 0.1000 |");
    }

    @Test
    void endsWithWorstSizeAndPeerOfEachLostRow() {
        List<Line> lines = List.of(
                withRates(line("get", Size.SMALL), 100, 50, 80),
                withRates(line("set", Size.SMALL), 100, 300, 200),
                withRates(line("set", Size.LARGE), 100, 200, 512),
                withRates(line("mset", Size.SMALL), 10, 12_345, 1));

        new FeaturesReport(page, List.of("Murmur", "Valkey", "Hazelcast")).add(lines);

        assertThat(out.toString().lines())
                .contains("| get | `GET` | small | 100 | 50 | 80 | 0.50 | 0.80 | 7.5 | 7.5 | 7.5 |")
                .endsWith(
                        "|---|---:|---:|---:|---:|",
                        "| mset | small | Valkey | 1,200 | 1,200 to 1,200 |",
                        "| set | large | Hazelcast | 5.1 | 5.1 to 5.1 |");
    }

    @Test
    void showsNoFigureOfServerThatHasFailedInAnyTurn() {
        Line line = withRates(line("get", Size.SMALL), 100, 300, 200);
        line.fail("Murmur", "a wrong value");

        new FeaturesReport(page, List.of("Murmur", "Valkey")).add(List.of(line));

        assertThat(out.toString().lines()).endsWith("| get | `GET` | small | **failed** | 300 |  |  | 7.5 |");
    }

    @Test
    void takesMeanCountsOfAllCallsAndMedianOfEachTime() {
        List<Sample> turns =
                List.of(allocating(300, 4, 30, 10), allocating(100, 23, 35, 70), allocating(200, 5, 40, 10));

        assertThat(Sample.median(turns)).isEqualTo(allocating(200, 5, 35, 20));
    }

    @Test
    void countsPacketsOfNodesButNotOfClients() {
        String sockets = """
                0 0 :40001 :7201 users:(("java",pid=12,fd=4)) segs_out:90 data_segs_out:5 data_segs_in:2
                0 0 :40002 :7202 users:(("java",pid=13,fd=4)) segs_out:90 data_segs_out:30
                0 0 :40003 :7201 users:(("java",pid=123,fd=4)) data_segs_out:400
                """;

        assertThat(NodeCounters.dataSegments(sockets, List.of(12L, 13L))).isEqualTo(37);
    }

    private static Line line(String row, Size size) {
        return new Line(Rows.named(row), size);
    }

    private static Line withRates(Line line, double murmur, double valkey, double hazelcast) {
        Map.of("Murmur", murmur, "Valkey", valkey, "Hazelcast", hazelcast)
                .forEach((server, rate) -> line.add(server, new Sample(rate, 1, 7.5, Map.of())));
        return line;
    }

    private static Sample allocating(double callsPerSecond, double p99Millis, double cpuMicros, double bytes) {
        return new Sample(callsPerSecond, p99Millis, cpuMicros, Map.of(Counter.ALLOCATED_BYTES, bytes));
    }
}

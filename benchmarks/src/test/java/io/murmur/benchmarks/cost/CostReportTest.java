package io.murmur.benchmarks.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.benchmarks.common.Results;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CostReportTest {

    @Test
    void showsRatiosToBaselineForCurrentBuildOnly() {
        StringWriter out = new StringWriter();
        CostReport report = new CostReport(new Results(new PrintWriter(out), "title", "cost", "versions"), List.of("baseline", "shards=1"));

        report.add("INCR", Map.of("Murmur", new Sample(2000, 3, 90, allocated(2000)), "baseline", new Sample(1000, 4, 200, allocated(8000))));
        report.add("SET", Map.of("Murmur", fsyncs(90, 0.3), "baseline", fsyncs(45, 0), "shards=1", fsyncs(30, 0.1)));
        report.addMemory(Map.of("Murmur", 300L << 20));

        assertThat(out.toString().lines())
                .contains(
                        "| INCR | Murmur | 2,000 (2.000×) | 3.0 (0.750×) | 90.0 (0.450×) | 2,000 (0.250×) |  |  |  |  |",
                        "| INCR | baseline | 1,000 | 4.0 | 200.0 | 8,000 |  |  |  |  |",
                        "| SET | Murmur | 500 (1.000×, 1.000×) |  | 90.0 (2.000×, 3.000×) |  |  |  |  |"
                                + " 0.3000 (-, 3.000×) |",
                        "| Murmur | 300 |");
    }

    @Test
    void showsErrorsOfAllTurnsAndRatioToPeer() {
        StringWriter out = new StringWriter();
        TransactionsReport report =
                new TransactionsReport(new Results(new PrintWriter(out), "title", "transactions", "versions"), List.of());
        Sample clean = new Sample(2000, 3, 90, Map.of());
        Sample failing = Sample.median(List.of(
                new Sample(500, 4, 200, allocated(70), List.of("TIMEOUT of one", "TRYAGAIN later")),
                new Sample(500, 4, 200, allocated(70), List.of("TIMEOUT of another"))));

        report.add("MSET of 20 random keys", Map.of("baseline", failing, "peer, synced", clean));
        assertThat(report.hasCurrentBuildFailed()).isFalse();
        report.add("MSET of 20 random keys", Map.of("Murmur", failing));
        assertThat(report.hasCurrentBuildFailed()).isTrue();

        assertThat(out.toString().lines())
                .contains(
                        "| MSET of 20 random keys | baseline | 500 | 4.0 | 200.0 | 70 |  |  |  |  |"
 + " 0.250 | 2 TIMEOUT, 1 TRYAGAIN |",
                        "| MSET of 20 random keys | peer, synced | 2,000 | 3.0 | 90.0 |  |  |  |  |  | 1.000 | 0 |");
    }

    @Test
    void takesMeanAllocationOfAllCallsAndMedianOfEachOtherMetric() {
        List<Sample> turns =
                List.of(new Sample(300, 4, 30, allocated(10)), new Sample(100, 23, 35, allocated(70)), new Sample(200, 5, 40, allocated(10)));

        assertThat(Sample.median(turns)).isEqualTo(new Sample(200, 5, 35, allocated(20)));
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

    private static Map<Counter, Double> allocated(double bytes) {
        return Map.of(Counter.ALLOCATED_BYTES, bytes);
    }

    private static Sample fsyncs(double cpuMicros, double fsyncs) {
        return new Sample(500, 0, cpuMicros, Map.of(Counter.FSYNCS, fsyncs));
    }
}

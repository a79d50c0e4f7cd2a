package io.murmur.redis.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.monitor.LatencyMonitor.Series;
import io.murmur.redis.monitor.LatencyMonitor.Spike;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LatencyGraphTest {

    /** The expected graph is the output of Redis 7.0 for the same spikes. */
    @Test
    void spikesAreDrawnAsRedisDoes() {
        List<Spike> spikes = List.of(
                new Spike(161, 20),
                new Spike(162, 55),
                new Spike(163, 101),
                new Spike(165, 30),
                new Spike(166, 41),
                new Spike(167, 70));

        assertThat(LatencyGraph.of("command", new Series(spikes, 101), 168).lines())
                .containsExactly(
                        "command - high 101 ms, low 20 ms (all time high 101 ms)",
                        "-".repeat(80),
                        "  #   ",
                        "  |  o",
                        " #| _|",
                        "_||o||",
                        "      ",
                        "765321",
                        "ssssss");
    }

    @Test
    void wrapsWideGraph() {
        List<Spike> spikes =
                LongStream.range(0, 95).mapToObj(second -> new Spike(second, 5)).toList();

        assertThat(LatencyGraph.of("command", new Series(spikes, 9), 4000).lines())
                .hasSize(2 + 7 + 1 + 7)
                .contains("1".repeat(80), "1".repeat(15), "h".repeat(80), "", "_".repeat(80));
    }
}

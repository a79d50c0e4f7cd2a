package io.murmur.scenarios.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Scale;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Soak tests of gossip with 100 and 1,000 simulated nodes. */
@Tag("soak")
class GossipSoakTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** Simulates 100 nodes in two parallel runs with different seeds, at full scale for six hours each. */
    @Test
    @Tag("scale")
    void noFalseConvictionsInHoursOfLossAndPauses() throws Exception {
        List<Callable<Long>> halves = LongStream.rangeClosed(1, 2)
                .mapToObj(seed -> (Callable<Long>) () -> falseConvictions(seed))
                .toList();
        try (ExecutorService threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors())) {
            List<Future<Long>> counts = threads.invokeAll(halves);
            for (int i = 0; i < counts.size(); i++) {
                assertThat(counts.get(i).get())
                        .as("false convictions under seed %d", i + 1)
                        .isZero();
            }
        }
    }

    private static long falseConvictions(long seed) {
        GossipSimulation cluster = new GossipSimulation(
                seed, GossipConditions.withoutFaults(100).withLoss(0.01).withPauses(2000, 60));
        cluster.startAll();
        cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT);
        cluster.run(Duration.ofMinutes(1));
        long before = cluster.falseConvictions();
        cluster.run(Duration.ofMinutes(Scale.of(10, 360)));
        return cluster.falseConvictions() - before;
    }

    @Test
    void thousandNodesPropagateEpochAndDetectCrashInTime() {
        GossipSimulation cluster =
                new GossipSimulation(1, GossipConditions.withoutFaults(1000).withLoss(0.01));
        cluster.startAll();
        assertThat(cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT)).isLessThan(60);
        cluster.run(Duration.ofSeconds(30));

        cluster.gossiper(500).ringEpoch(2);
        assertThat(cluster.secondsUntil(() -> cluster.allHaveRing(2), TIMEOUT)).isLessThan(15);

        cluster.crash(700);
        assertThat(cluster.secondsUntil(() -> cluster.allSeeLiveness(700, false), TIMEOUT))
                .isLessThan(60);
    }
}

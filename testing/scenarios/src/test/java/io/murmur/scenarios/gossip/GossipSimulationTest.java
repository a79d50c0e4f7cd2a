package io.murmur.scenarios.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.NodeId;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests gossip and failure detection in simulated clusters. The test parameter is the seed. */
class GossipSimulationTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static GossipSimulation convergedCluster(long seed, GossipConditions conditions) {
        GossipSimulation cluster = new GossipSimulation(seed, conditions);
        cluster.startAll();
        assertThat(cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT)).isNotNaN();
        cluster.run(Duration.ofSeconds(40));
        return cluster;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void hundredNodesDiscoverEachOtherWithin30Seconds(long seed) {
        GossipSimulation cluster =
                new GossipSimulation(seed, GossipConditions.withoutFaults(100).withLoss(0.05));
        cluster.startAll();

        assertThat(cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT)).isLessThan(30);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void epochReachesHundredNodesWithin10Seconds(long seed) {
        GossipSimulation cluster =
                convergedCluster(seed, GossipConditions.withoutFaults(100).withLoss(0.05));

        cluster.gossiper(50).ringEpoch(2);

        assertThat(cluster.secondsUntil(() -> cluster.allHaveRing(2), TIMEOUT)).isLessThan(10);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void hundredNodesDetectCrashWithin15Seconds(long seed) {
        GossipSimulation cluster =
                convergedCluster(seed, GossipConditions.withoutFaults(100).withLoss(0.01));

        cluster.crash(50);

        assertThat(cluster.secondsUntil(() -> cluster.allSeeLiveness(50, false), TIMEOUT))
                .isLessThan(15);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void threeNodesDetectCrashAndRestartWithin10Seconds(long seed) {
        GossipSimulation cluster = convergedCluster(seed, GossipConditions.withoutFaults(3));
        cluster.crash(2);
        assertThat(cluster.secondsUntil(() -> cluster.allSeeLiveness(2, false), TIMEOUT))
                .isLessThan(10);

        cluster.run(Duration.ofMinutes(1));
        cluster.start(2);

        assertThat(cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT)).isLessThan(5);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    @Tag("slow")
    void lossAndPausesCauseNoFalseConvictions(long seed) {
        GossipSimulation cluster = convergedCluster(
                seed, GossipConditions.withoutFaults(40).withLoss(0.05).withPauses(2000, 60));
        long before = cluster.falseConvictions();

        cluster.run(Duration.ofMinutes(15));

        assertThat(cluster.suspicions()).isPositive();
        assertThat(cluster.falseConvictions() - before).isZero();
    }

    @Test
    @Tag("random")
    void largeClustersMeetTheirBoundsUnderMoreSeeds() {
        Seeds.runFor(Duration.ofSeconds(10), seed -> {
            epochReachesHundredNodesWithin10Seconds(seed);
            hundredNodesDetectCrashWithin15Seconds(seed);
            lossAndPausesCauseNoFalseConvictions(seed);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void pausedNodeDoesNotConvictPeers(long seed) {
        GossipSimulation cluster = convergedCluster(seed, GossipConditions.withoutFaults(20));
        for (int i = 0; i < 10; i++) {
            cluster.pause(7, Duration.ofSeconds(45));
            cluster.run(Duration.ofSeconds(50));
        }

        assertThat(cluster.gossiper(7).endpoints())
                .extracting(EndpointView::liveness)
                .containsOnly(LivenessState.ALIVE);
        assertThat(cluster.falseConvictionsBy(7)).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void oneWayCutAffectsOnlyItsTwoEndpoints(long seed) {
        GossipSimulation cluster = convergedCluster(seed, GossipConditions.withoutFaults(10));
        cluster.cut(3, 7);

        double seconds = cluster.secondsUntil(
                () -> !cluster.gossiper(3).isAlive(cluster.id(7))
                        && !cluster.gossiper(7).isAlive(cluster.id(3)),
                TIMEOUT);

        assertThat(seconds).isLessThan(40);
        assertThat(liveness(cluster, 3, 7)).isEqualTo(LivenessState.UNREACHABLE);
        assertThat(liveness(cluster, 7, 3)).isEqualTo(LivenessState.UNREACHABLE);
        for (int node = 0; node < 10; node++) {
            if (node != 3 && node != 7) {
                assertThat(cluster.gossiper(node).isAlive(cluster.id(3))).isTrue();
                assertThat(cluster.gossiper(node).isAlive(cluster.id(7))).isTrue();
            }
        }
        cluster.heal(3, 7);
        assertThat(cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT)).isLessThan(3);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void isolatedNodeIsMarkedDeadAndLaterLearnsNewRing(long seed) {
        GossipSimulation cluster = convergedCluster(seed, GossipConditions.withoutFaults(12));
        for (int node = 1; node < 12; node++) {
            cluster.cut(0, node);
            cluster.cut(node, 0);
        }
        assertThat(cluster.secondsUntil(() -> cluster.allSeeLiveness(0, false), TIMEOUT))
                .isLessThan(15);
        assertThat(liveness(cluster, 5, 0)).isEqualTo(LivenessState.DEAD);
        cluster.gossiper(5).ringEpoch(7);
        cluster.run(Duration.ofMinutes(2));
        assertThat(cluster.gossiper(0).localState().digest().ringEpoch()).isEqualTo(1);

        for (int node = 1; node < 12; node++) {
            cluster.heal(0, node);
            cluster.heal(node, 0);
        }

        assertThat(cluster.secondsUntil(() -> cluster.allHaveRing(7), TIMEOUT)).isLessThan(5);
        assertThat(cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT)).isLessThan(15);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void staleGossipDoesNotResurrectRemovedNode(long seed) {
        GossipSimulation cluster = convergedCluster(seed, GossipConditions.withoutFaults(20));
        NodeId removed = cluster.id(9);
        cluster.crash(9);
        for (int node = 0; node < 20; node++) {
            if (node != 9) {
                cluster.gossiper(node).remove(removed);
                cluster.run(Duration.ofSeconds(1));
            }
        }

        cluster.run(Duration.ofMinutes(3));

        for (int node = 0; node < 20; node++) {
            if (node != 9) {
                assertThat(cluster.gossiper(node).endpoint(removed)).isNull();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void restartPropagatesNewGeneration(long seed) {
        GossipSimulation cluster =
                convergedCluster(seed, GossipConditions.withoutFaults(20).withLoss(0.02));
        long generation = cluster.gossiper(4).localState().digest().generation();
        cluster.crash(4);
        cluster.start(4);

        double seconds = cluster.secondsUntil(() -> allSeeGenerationAbove(cluster, 4, generation), TIMEOUT);

        assertThat(seconds).isLessThan(15);
        assertThat(cluster.secondsUntil(cluster::allSeeEachOtherAlive, TIMEOUT)).isLessThan(15);
    }

    @Test
    void sameSeedProducesSameRun() {
        long[] bytes = new long[2];
        for (int i = 0; i < 2; i++) {
            GossipSimulation cluster = convergedCluster(
                    1, GossipConditions.withoutFaults(30).withLoss(0.05).withPauses(2000, 20));
            cluster.run(Duration.ofMinutes(2));
            bytes[i] = cluster.bytes();
        }

        assertThat(bytes[0]).isPositive().isEqualTo(bytes[1]);
    }

    private static LivenessState liveness(GossipSimulation cluster, int observer, int node) {
        return cluster.gossiper(observer).endpoints().stream()
                .filter(view -> view.state().digest().node().equals(cluster.id(node)))
                .findFirst()
                .orElseThrow()
                .liveness();
    }

    private static boolean allSeeGenerationAbove(GossipSimulation cluster, int node, long generation) {
        for (int observer = 0; observer < cluster.nodes(); observer++) {
            var state = cluster.gossiper(observer).endpoint(cluster.id(node));
            if (state == null || state.digest().generation() <= generation) {
                return false;
            }
        }
        return true;
    }
}

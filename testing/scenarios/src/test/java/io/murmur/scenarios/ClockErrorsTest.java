package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that wrong system clocks do no lasting damage (invariant 6, docs/design/replication.md#cluster-time). */
class ClockErrorsTest {

    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;
    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "key");
    private static final Key LEASE = Key.of(ClusterScenario.CACHE.name(), "lease");

    /** Long enough for a repair round, which moves the purge boundaries. */
    private static final int PURGE_SECONDS = 20;

    private Mutant mutant = Mutant.NONE;

    @ParameterizedTest
    @CsvSource({"3, 5", "3, -5", "2, 5", "2, -5", "5, 9000"})
    void nodeWhoseClockStepsRejectsWritesUntilItIsCorrected(int size, long hours) {
        Cluster cluster = new Cluster(size);
        cluster.takeLease();

        cluster.skew(A, hours * HOUR);
        cluster.put(A, Consistency.ONE);
        cluster.assertLeaseIsHeld();
        cluster.run(PURGE_SECONDS);
        cluster.assertOnlyARejectsWrites();

        cluster.skew(A, 0);
        cluster.run(2);
        cluster.assertUndamaged();
    }

    @ParameterizedTest
    @CsvSource({"3, 5", "3, -5", "2, 5", "2, -5"})
    void nodeThatRestartsWithAWrongClockIssuesNoVersion(int size, long hours) {
        Cluster cluster = new Cluster(size);
        cluster.takeLease();

        cluster.restart(A, hours * HOUR);
        cluster.assertOnlyARejectsWrites();
        cluster.run(PURGE_SECONDS);
        cluster.assertLeaseIsHeld();

        cluster.restart(A, 0);
        cluster.assertUndamaged();
    }

    @ParameterizedTest
    @CsvSource({"3, 100", "3, -100", "2, 100"})
    void driftingClockDoesNotMoveTheClusterTime(int size, long millisPerSecond) {
        Cluster cluster = new Cluster(size);
        cluster.takeLease();
        for (int second = 0; second <= 60; second++) {
            cluster.skew(A, Math.min(second, 60 - second) * millisPerSecond);
            cluster.put(A, Consistency.ONE);
            cluster.run(1);
            if (second == 30) {
                cluster.assertOnlyARejectsWrites();
            }
        }
        cluster.assertUndamaged();
    }

    @Test
    void firstNodeOfAColdStartDoesNotImposeItsClock() {
        Cluster cluster = new Cluster(3);
        cluster.takeLease();
        cluster.crashAll();

        cluster.restart(A, 5 * HOUR);
        assertThat(failure(cluster.put(A, Consistency.QUORUM))).isInstanceOf(Failure.Unavailable.class);
        assertThat(failure(cluster.put(A, Consistency.SERIAL))).isInstanceOf(Failure.Unavailable.class);
        cluster.restart(B, 0);
        cluster.run(2);
        assertThat(failure(cluster.put(A, Consistency.ONE))).isInstanceOf(Failure.ClockDrift.class);
        cluster.restart(C, 0);
        cluster.run(2);
        cluster.assertOnlyARejectsWrites();

        cluster.skew(A, 0);
        cluster.run(2);
        cluster.assertUndamaged();
    }

    @Test
    void twoNodesStartedWithDifferentClocksExpireAndPurgeNothing() {
        Cluster cluster = new Cluster(2);
        cluster.takeLease();
        cluster.crashAll();

        cluster.restart(A, 5 * HOUR);
        cluster.restart(B, 0);
        cluster.run(PURGE_SECONDS);
        assertThat(failure(cluster.getLease(A))).isInstanceOf(Failure.ClockDrift.class);

        cluster.skew(A, 0);
        cluster.run(2);
        cluster.assertUndamaged();
    }

    @Test
    void keyWrittenByAnIsolatedNodeWithAWrongClockStaysWritable() {
        Cluster cluster = new Cluster(3);
        cluster.crashAll();
        cluster.restart(A, 5 * HOUR);
        assertThat(cluster.put(A, Consistency.ONE)).isInstanceOf(ClientReply.Written.class);

        cluster.restart(B, 0);
        cluster.restart(C, 0);
        cluster.run(PURGE_SECONDS);

        cluster.assertOnlyARejectsWrites();
    }

    @ParameterizedTest
    @CsvSource({"1, 10", "2, 10", "3, 10", "5, 10", "1, -10", "3, -10"})
    @Tag("slow")
    void clusterRecoversWhenAllClocksAreCorrected(int size, long minutes) {
        Cluster cluster = new Cluster(size);
        cluster.skewAll(minutes * MINUTE);
        cluster.assertWritable();
        cluster.takeLease();

        cluster.skewAll(0);
        cluster.restart(A, 0);
        cluster.assertLeaseIsHeld();
        cluster.run(93);
        assertThat(cluster.isLeaseHeldAt(A)).as("the lease after its TTL").isFalse();
        cluster.assertWritable();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 5})
    void clusterRecoversWhenAllClocksAreCorrectedWhileItIsDown(int size) {
        Cluster cluster = new Cluster(size);
        cluster.skewAll(10 * MINUTE);
        cluster.assertWritable();
        cluster.run(2 * PURGE_SECONDS);

        cluster.crashAll();
        cluster.restartAll();
        cluster.assertWritable();

        cluster.crashAll();
        cluster.run(600);
        cluster.restartAll();
        cluster.takeLease();
        cluster.assertUndamaged();
    }

    @Test
    void killsMutantThatUsesTheSystemClock() {
        mutant = ClockMutants.USE_THE_SYSTEM_CLOCK;
        assertThatThrownBy(() -> nodeWhoseClockStepsRejectsWritesUntilItIsCorrected(3, 5))
                .hasMessageContaining("the lease at");
        assertThatThrownBy(() -> clusterRecoversWhenAllClocksAreCorrected(3, 10))
                .hasMessageContaining("the lease after its TTL");
    }

    @Test
    void killsMutantThatAgreesWithEveryClock() {
        mutant = ClockMutants.AGREE_WITH_EVERY_CLOCK;
        assertThatThrownBy(() -> nodeThatRestartsWithAWrongClockIssuesNoVersion(3, 5))
                .hasMessageContaining("Written");
    }

    @Test
    void killsMutantThatIgnoresHighWaterMarks() {
        mutant = ClockMutants.IGNORE_HIGH_WATER_MARKS;
        assertThatThrownBy(this::keyWrittenByAnIsolatedNodeWithAWrongClockStaysWritable)
                .hasMessageContaining("ClockDrift");
    }

    private static Failure failure(ClientReply.Result result) {
        assertThat(result).isInstanceOf(ClientReply.Failed.class);
        return ((ClientReply.Failed) result).failure();
    }

    private final class Cluster {

        private final World world = new World(
                1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, SimulationProfile.BRIEF), Transcript.NONE);
        private final Queue<Message> replies = new ArrayDeque<>();
        private final ClientEnvironment client =
                world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));

        Cluster(int size) {
            List<Member> members = IntStream.rangeClosed(1, size)
                    .mapToObj(i -> new Member(new NodeId(i, i), "n" + i, "host", 7000 + i, "region", "zone", 1))
                    .toList();
            members.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RingPlanner.first(16, 3, members));
            restartAll();
        }

        void run(int seconds) {
            world.run(Duration.ofSeconds(seconds));
        }

        void skew(NodeId node, long millis) {
            world.skew(node, millis);
        }

        /** Steps the clocks one after another, as an operator would. */
        void skewAll(long millis) {
            for (NodeId node : world.nodes()) {
                skew(node, millis);
                run(2);
            }
        }

        void restart(NodeId node, long skewMillis) {
            world.crash(node);
            skew(node, skewMillis);
            world.start(node);
        }

        void crashAll() {
            world.nodes().forEach(world::crash);
            run(5);
        }

        void restartAll() {
            world.nodes().forEach(node -> restart(node, 0));
            run(1);
        }

        void takeLease() {
            assertWritten(call(
                    A,
                    new ClientRequest.Put(
                            1, 0, deadline(), LEASE, TypedValue.string(new byte[1]), 90_000, Consistency.ALL)));
        }

        ClientReply.Result put(NodeId node, Consistency level) {
            return call(
                    node,
                    new ClientRequest.Put(
                            1, 0, deadline(), KEY, TypedValue.string(new byte[1]), ClientRequest.TTL_NONE, level));
        }

        ClientReply.Result getLease(NodeId node) {
            return call(node, new ClientRequest.Get(1, 0, deadline(), LEASE, Consistency.ONE));
        }

        boolean isLeaseHeldAt(NodeId node) {
            return ((ClientReply.Value) getLease(node)).cell() != null;
        }

        void assertLeaseIsHeld() {
            world.nodes()
                    .forEach(node -> assertThat(isLeaseHeldAt(node))
                            .as("the lease at %s", node)
                            .isTrue());
        }

        void assertOnlyARejectsWrites() {
            for (Consistency level : List.of(Consistency.ONE, Consistency.ALL, Consistency.SERIAL)) {
                Failure failure = failure(put(A, level));
                assertThat(failure).isInstanceOf(Failure.ClockDrift.class);
                assertThat(failure.effect()).isEqualTo(Failure.Effect.NONE);
                world.nodes().stream().skip(1).forEach(node -> assertWritten(put(node, level)));
            }
        }

        void assertWritable() {
            for (NodeId node : world.nodes()) {
                assertWritten(put(node, Consistency.ALL));
                assertWritten(call(node, new ClientRequest.Delete(1, 0, deadline(), KEY, Consistency.ALL)));
                assertWritten(call(node, new ClientRequest.Clear(1, 0, deadline(), KEY.cache(), null)));
                assertWritten(put(node, Consistency.SERIAL));
            }
        }

        /** Asserts that nothing has expired early, all nodes write, and the cluster time is the real time. */
        void assertUndamaged() {
            assertLeaseIsHeld();
            assertWritable();
            long written =
                    ((ClientReply.Written) put(A, Consistency.ALL)).version().wallMillis();
            assertThat(written - client.clock().wallMillis()).isBetween(-500L, 500L);
        }

        private void assertWritten(ClientReply.Result result) {
            assertThat(result).isInstanceOf(ClientReply.Written.class);
        }

        private long deadline() {
            return client.clock().monotonicNanos() + Duration.ofSeconds(4).toNanos();
        }

        private ClientReply.Result call(NodeId node, ClientRequest request) {
            client.network().send(node, request);
            world.runUntil(() -> !replies.isEmpty(), Duration.ofSeconds(5));
            assertThat(world.violations()).isEmpty();
            return ((ClientReply.One) replies.remove()).result();
        }
    }
}

package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.scenarios.TransactionCluster.Pending;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies atomic operations whose coordinator is not a replica, and relies on the replica in its zone. */
class NearReplicaTest {
    private static final Duration STEP = Duration.ofMillis(10);

    /** Six nodes in three zones. {@code near}, {@code second} and {@code third} are the replicas of the key. */
    private record Nodes(TransactionCluster cluster, NodeId coordinator, NodeId near, NodeId second, NodeId third) {
        static Nodes start(Mutant mutant) {
            TransactionCluster cluster = new TransactionCluster(mutant, 6, 16, number -> "zone-" + number % 3, 1);
            List<NodeId> replicas = cluster.replicasOf(A);
            long neighbour = (replicas.getFirst().low() + 2) % 6 + 1;
            return new Nodes(
                    cluster, new NodeId(neighbour, neighbour), replicas.get(0), replicas.get(1), replicas.get(2));
        }

        Pending<Integer> increment(NodeId node) {
            return cluster.incrementOne(node, A);
        }

        Hold hold(NodeId from, NodeId to) {
            return cluster.hold(sent -> sent.from().equals(from) && sent.to().equals(to) && sent.isFor(A));
        }
    }

    @ParameterizedTest
    @CsvSource({"NONE, 2", "STORE_ON_NEAR_REPLICA_FIRST, 1"})
    void staleNearReplicaLosesNoIncrement(Mutant mutant, int expected) {
        Nodes nodes = Nodes.start(mutant);
        nodes.hold(nodes.second(), nodes.near());
        nodes.increment(nodes.second()).result();
        nodes.cluster().world.run(STEP);
        nodes.hold(nodes.coordinator(), nodes.third());

        assertThat(nodes.increment(nodes.coordinator()).result()).isEqualTo(expected);
    }

    /** Each proposal can get a majority only with the near replica. */
    @ParameterizedTest
    @CsvSource({
        "NONE, false, 3",
        "NONE, true, 3",
        "READ_NEAR_REPLICA_WITHOUT_PROMISE, false, 2",
        "BALLOT_NOT_DURABLE, true, 2"
    })
    void promiseExcludesLowerBallot(Mutant mutant, boolean isRestarted, int expectedSum) {
        Nodes nodes = Nodes.start(mutant);
        nodes.hold(nodes.second(), nodes.third());
        nodes.hold(nodes.coordinator(), nodes.second());
        Hold lowerProposal = nodes.hold(nodes.second(), nodes.near());
        Hold higherProposal = nodes.hold(nodes.coordinator(), nodes.third());
        Pending<Integer> lower = nodes.increment(nodes.second());
        lowerProposal.await();
        nodes.cluster().world.run(STEP);
        Pending<Integer> higher = nodes.increment(nodes.coordinator());
        assertThat(higherProposal.await().request()).isInstanceOf(PeerRequest.Accept.class);
        if (isRestarted) {
            nodes.cluster().world.crash(nodes.near());
            nodes.cluster().world.start(nodes.near());
            // The node must outlast the read leases of its previous process before the proposers retry.
            nodes.cluster().world.setClockRate(nodes.near(), 2);
            nodes.cluster().world.run(Duration.ofMillis(150));
        }

        lowerProposal.release();
        nodes.cluster().world.run(STEP);
        higherProposal.release();

        assertThat(lower.result() + higher.result()).isEqualTo(expectedSum);
    }

    @Test
    void lateOperationDoesNotUseEarlierPromise() {
        Nodes nodes = Nodes.start(Mutant.NONE);
        TransactionCluster cluster = nodes.cluster();
        RegisterAction unchanging = new RegisterAction.PutIfAbsent("9", RegisterAction.FOREVER);
        nodes.increment(nodes.second()).result();
        cluster.world.run(STEP);
        nodes.hold(nodes.near(), nodes.third());
        nodes.hold(nodes.coordinator(), nodes.second());
        Hold promise = cluster.hold(sent -> sent.message() instanceof PeerReply.Promised);
        cluster.change(nodes.coordinator(), A, unchanging);
        promise.await();
        nodes.increment(nodes.near()).result();

        Pending<Integer> late = cluster.change(nodes.coordinator(), A, unchanging);
        cluster.world.run(STEP);
        promise.release();

        assertThat(late.result()).isEqualTo(2);
    }

    @Test
    void stalledNearReplicaDelaysOnlyOneOperation() {
        Nodes nodes = Nodes.start(Mutant.NONE);
        nodes.cluster().world.stall(nodes.near(), Duration.ofSeconds(1));

        assertThat(nodes.increment(nodes.coordinator()).latency())
                .isBetween(Duration.ofMillis(30), Duration.ofMillis(60));
        assertThat(nodes.increment(nodes.coordinator()).latency()).isLessThan(Duration.ofMillis(30));
    }

    @Test
    void peersCommitIfNearReplicaIsLostAfterItsPromise() {
        Nodes nodes = Nodes.start(Mutant.NONE);
        Hold proposals = nodes.cluster().hold(sent -> sent.request() instanceof PeerRequest.Accept);
        Pending<Integer> increment = nodes.increment(nodes.coordinator());
        proposals.await();

        nodes.cluster().lose(nodes.near());
        proposals.release();

        assertThat(increment.result()).isEqualTo(1);
        assertThat(increment.latency()).isLessThan(Duration.ofMillis(30));
    }
}

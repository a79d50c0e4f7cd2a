package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.peer.PeerRequest;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.simulation.register.RegisterAction.CompareAndSet;
import io.murmur.simulation.register.RegisterAction.Write;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that a value does not return after a read at QUORUM has reported its expiry. */
class ExpiryRulesTest {

    @ParameterizedTest
    @CsvSource({"NONE, 3, 0", "NONE, 6, 0", "REPORT_UNCONFIRMED_EXPIRY, 3, 1"})
    void expiredValueDoesNotReturnOnSlowerNode(Mutant mutant, int nodes, int expected) {
        TransactionCluster cluster = new TransactionCluster(mutant, nodes, 1);
        cluster.world.skew(FIRST, 100);
        cluster.world.skew(THIRD, -100);
        cluster.change(SECOND, A, new Write("1", 1000, false));
        cluster.world.run(Duration.ofMillis(920));

        assertThat(read(cluster, FIRST)).isZero();
        assertThat(read(cluster, THIRD)).isEqualTo(expected);
    }

    /** The proposal reaches its first peer long after the expiry. */
    @ParameterizedTest
    @CsvSource({"NONE, 0", "IGNORE_ACCEPT_CONDITION, 2"})
    void delayedProposalDoesNotExtendExpiredValue(Mutant mutant, int expected) {
        TransactionCluster cluster = withExpiringValue(mutant);
        Hold proposals = cluster.hold(sent ->
                sent.request() instanceof PeerRequest.Accept && sent.from().equals(FIRST));
        cluster.hold(sent -> sent.from().equals(FIRST));
        replaceAndAwaitExpiry(cluster);

        assertThat(read(cluster, THIRD)).isZero();
        proposals.release();
        cluster.world.run(Duration.ofMillis(200));
        assertThat(read(cluster, THIRD)).isEqualTo(expected);
    }

    /** Only the second node accepts the proposal, and is then cut off until the others have answered a read. */
    @ParameterizedTest
    @CsvSource({
        "NONE, false, 0",
        "NONE, true, 0",
        "REPORT_UNCONFIRMED_EXPIRY, false, 2",
        "REPORT_UNCONFIRMED_EXPIRY, true, 2"
    })
    void proposalOnMinorityDoesNotExtendExpiredValue(Mutant mutant, boolean losesPromise, int expected) {
        TransactionCluster cluster = withExpiringValue(mutant);
        Hold fromSecond = cluster.hold(sent -> sent.from().equals(SECOND));
        cluster.hold(sent ->
                sent.request() != null && sent.from().equals(FIRST) && sent.to().equals(THIRD));
        replaceAndAwaitExpiry(cluster);
        if (losesPromise) {
            cluster.world.crash(FIRST);
            cluster.world.start(FIRST);
            cluster.world.run(Duration.ofSeconds(3));
        }

        assertThat(read(cluster, THIRD)).isZero();
        fromSecond.drop();
        assertThat(read(cluster, SECOND)).isEqualTo(expected);
    }

    private static TransactionCluster withExpiringValue(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        cluster.change(SECOND, A, new Write("1", 1000, false)).result();
        cluster.world.run(Duration.ofMillis(500));
        assertThat(read(cluster, FIRST)).isOne();
        return cluster;
    }

    /** Starts replacing the value with one that has no TTL, and waits until all clocks are well past its expiry. */
    private static void replaceAndAwaitExpiry(TransactionCluster cluster) {
        cluster.change(FIRST, A, new CompareAndSet("1", "2"));
        cluster.world.run(Duration.ofSeconds(2));
    }

    private static int read(TransactionCluster cluster, NodeId node) {
        return cluster.get(node, A).result();
    }
}

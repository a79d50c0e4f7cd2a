package io.murmur.scenarios;

import static io.murmur.scenarios.ChangingCluster.ABSENT;
import static io.murmur.scenarios.ChangingCluster.KEYS;
import static io.murmur.scenarios.ChangingCluster.NEWCOMER;
import static io.murmur.scenarios.ChangingCluster.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerRequest;
import io.murmur.scenarios.ChangingCluster.Phase;
import io.murmur.simulation.Envelopes;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that anti-entropy continues during a long ring change, and purges nothing that a next owner needs. */
class RepairDuringMoveTest {

    /** Exceeds the hint window, the age at which tombstones are purged, and two repair intervals. */
    private static final Duration LONG_TIME = Duration.ofSeconds(40);

    @Test
    void returningReplicaIsRepaired() {
        assertThat(valuesOnReplicaThatMissedDeletions(Mutant.NONE)).containsOnly(ABSENT);
        assertThat(valuesOnReplicaThatMissedDeletions(RepairMutants.SKIP_REPAIR_DURING_MOVE))
                .contains(1);
    }

    private static List<Integer> valuesOnReplicaThatMissedDeletions(Mutant mutant) {
        ChangingCluster cluster = new ChangingCluster(3, mutant);
        assertThat(cluster.write(KEYS, 1, Consistency.ALL)).isEqualTo(KEYS);
        cluster.holdAt(node -> node.equals(NEWCOMER) ? Phase.STARTED : Phase.CAUGHT_UP);
        cluster.startNewcomer(null);
        NodeId replica = node(3);
        cluster.world().run(Duration.ofSeconds(20));
        cluster.world().kill(replica);
        assertThat(cluster.write(KEYS, ABSENT, Consistency.QUORUM)).isEqualTo(KEYS);
        cluster.world().run(LONG_TIME);

        cluster.world().start(replica);
        cluster.world().run(LONG_TIME);

        assertThat(cluster.ring().transition()).isNotNull();
        return cluster.read(replica, KEYS, Consistency.ONE);
    }

    @Test
    void nextOwnerReceivesDeletionsThatItMissedAfterCopying() {
        assertThat(valuesOnNextOwnerThatMissedDeletions(Mutant.NONE)).containsOnly(ABSENT);
        assertThat(valuesOnNextOwnerThatMissedDeletions(RepairMutants.PURGE_DURING_MOVE))
                .contains(1);
    }

    private static List<Integer> valuesOnNextOwnerThatMissedDeletions(Mutant mutant) {
        ChangingCluster cluster = new ChangingCluster(3, mutant);
        assertThat(cluster.write(KEYS, 1, Consistency.ALL)).isEqualTo(KEYS);
        cluster.holdAt(node -> Phase.COPYING);
        cluster.startNewcomer(null);
        cluster.awaitPhase(NEWCOMER, Phase.COPYING);
        cluster.drop((to, message) ->
                to.equals(NEWCOMER) && Envelopes.parts(message).stream().anyMatch(PeerRequest.class::isInstance));
        assertThat(cluster.write(KEYS, ABSENT, Consistency.QUORUM)).isEqualTo(KEYS);
        cluster.world().run(LONG_TIME);

        cluster.drop((to, message) -> false);
        cluster.release();
        cluster.awaitStable(4);
        cluster.world().run(LONG_TIME);

        return cluster.read(NEWCOMER, KEYS, Consistency.ONE);
    }
}

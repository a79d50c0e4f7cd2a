package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.A;
import static io.murmur.scenarios.TransactionCluster.FIRST;
import static io.murmur.scenarios.TransactionCluster.SECOND;
import static io.murmur.scenarios.TransactionCluster.THIRD;
import static io.murmur.scenarios.TransactionCluster.count;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.scenarios.TransactionCluster.Hold;
import io.murmur.simulation.register.RegisterAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies proposals that replicas receive as deltas. The values are counters with many leading zeros. */
class DeltaTest {

    /** Too short for a hint. */
    private static final Duration MOMENT = Duration.ofMillis(100);

    @Test
    void peersReceiveOnlyDeltas() {
        TransactionCluster cluster = withFirstValue(Mutant.NONE);
        List<Cell> proposals = new ArrayList<>();
        cluster.observe(sent -> {
            if (sent.isFor(A) && !sent.to().equals(FIRST)) {
                proposals.add(
                        sent.message() instanceof TransactionMessage.Vote vote
                                ? vote.keys().getFirst().cell()
                                : ((PeerRequest.Store) sent.message()).cell());
            }
        });

        swap(cluster, 2);
        transact(cluster, 3);

        assertThat(proposals).hasSize(4).allMatch(cell -> ((Cell.Live) cell).kind() == TypedValue.Kind.DELTA);
        for (NodeId replica : cluster.replicasOf(A)) {
            assertThat(count(cluster.stored(replica, A))).isEqualTo(3);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ACKNOWLEDGE_WITHOUT_PARENT"})
    void laggingReplicaFormsTheMajority(Mutant mutant) {
        TransactionCluster cluster = withThirdLagging(mutant);
        cluster.lose(SECOND);

        swap(cluster, 3);

        assertThat(count(cluster.stored(THIRD, A))).isEqualTo(mutant == Mutant.NONE ? 3 : 1);
        assertThat(cluster.total(QuorumCounter.DELTA_MISSES)).isOne();
    }

    @Test
    void laggingReplicaFormsTheMajorityOfATransaction() {
        TransactionCluster cluster = withThirdLagging(Mutant.NONE);
        cluster.lose(SECOND);

        transact(cluster, 3);

        assertThat(count(cluster.stored(THIRD, A))).isEqualTo(3);
        assertThat(cluster.total(QuorumCounter.DELTA_MISSES)).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_REPAIR_AFTER_MISSED_DELTA"})
    void lateReplicaReceivesTheWholeCell(Mutant mutant) {
        TransactionCluster cluster = withThirdLagging(mutant);
        Hold late = cluster.hold(sent -> sent.message() instanceof PeerReply.ParentMissing);
        swap(cluster, 3);

        late.release();
        cluster.world.run(MOMENT);

        assertThat(count(cluster.stored(THIRD, A))).isEqualTo(mutant == Mutant.NONE ? 3 : 1);
    }

    @Test
    void laggingReplicaVotesOnTheWholeCell() {
        TransactionCluster cluster = withThirdLagging(Mutant.NONE);
        cluster.world.conditions(cluster.world.conditions().withDelays(700, 0, 800));

        transact(cluster, 3);

        assertThat(cluster.total(QuorumCounter.DELTA_MISSES)).isOne();
        assertThat(cluster.total(QuorumCounter.TRANSACTION_IMPLICIT_COMMITS)).isOne();
        assertThat(count(cluster.stored(THIRD, A))).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_REPAIR_AFTER_MISSED_DELTA"})
    void replicaWithoutAVoteReceivesTheWholeCell(Mutant mutant) {
        TransactionCluster cluster = withThirdLagging(mutant);
        cluster.hold(sent -> sent.is(TransactionMessage.Verdict.NEEDS_VALUES));

        transact(cluster, 3);

        assertThat(count(cluster.stored(THIRD, A))).isEqualTo(mutant == Mutant.NONE ? 3 : 1);
    }

    private static TransactionCluster withFirstValue(Mutant mutant) {
        TransactionCluster cluster = new TransactionCluster(mutant);
        swap(cluster, 1);
        return cluster;
    }

    private static TransactionCluster withThirdLagging(Mutant mutant) {
        TransactionCluster cluster = withFirstValue(mutant);
        Hold lost = cluster.hold(sent -> sent.to().equals(THIRD) && sent.isFor(A));
        swap(cluster, 2);
        lost.drop();
        return cluster;
    }

    private static void swap(TransactionCluster cluster, int count) {
        RegisterAction swap = new RegisterAction.GetAndSet(padded(count), RegisterAction.FOREVER);
        assertThat(cluster.change(FIRST, A, swap).result()).isEqualTo(count - 1);
        cluster.world.run(MOMENT);
    }

    private static void transact(TransactionCluster cluster, int count) {
        TypedValue value = TypedValue.string(padded(count).getBytes(UTF_8));
        cluster.transact(FIRST, List.of(A), view -> {
                    view.put(A, new Cell.Live(Version.ZERO, Cell.NEVER, value));
                    return true;
                })
                .result();
        cluster.world.run(MOMENT);
    }

    private static String padded(int count) {
        return "0".repeat(500) + count;
    }
}

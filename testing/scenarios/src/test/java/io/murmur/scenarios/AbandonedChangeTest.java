package io.murmur.scenarios;

import static io.murmur.scenarios.ChangingCluster.ABANDON_TIME;
import static io.murmur.scenarios.ChangingCluster.KEYS;
import static io.murmur.scenarios.ChangingCluster.NEWCOMER;
import static io.murmur.scenarios.ChangingCluster.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.SyncReply;
import io.murmur.scenarios.ChangingCluster.Phase;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Verifies when the cluster abandons a join, and that the node joins again. See also {@link DeathDuringChangeTest}. */
class AbandonedChangeTest {

    /** Returns three members with the value 1 in all keys, and a joining node that has copied some of them. */
    private static ChangingCluster joining(Mutant mutant) {
        ChangingCluster cluster = new ChangingCluster(3, mutant);
        assertThat(cluster.write(KEYS, 1, Consistency.ALL)).isEqualTo(KEYS);
        cluster.holdAt(node -> node.equals(NEWCOMER) ? Phase.COPYING : Phase.CAUGHT_UP);
        cluster.startNewcomer(null);
        cluster.awaitPhase(NEWCOMER, Phase.COPYING);
        cluster.await(() -> RingSteps.pendingNodes(cluster.ring()).size() == 1);
        return cluster;
    }

    @Test
    void requestsSucceedSoonAfterJoiningNodeDies() {
        assertThat(valuesAfterDeathOfJoiningNode(Mutant.NONE)).containsOnly(1);
        assertThat(valuesAfterDeathOfJoiningNode(MembershipMutants.WAIT_FOR_DEAD_NODE))
                .contains(ChangingCluster.FAILED);
    }

    private static List<Integer> valuesAfterDeathOfJoiningNode(Mutant mutant) {
        ChangingCluster cluster = joining(mutant);
        cluster.world().kill(NEWCOMER);
        cluster.world().run(ABANDON_TIME);
        return cluster.read(node(1), KEYS, Consistency.ALL);
    }

    @Test
    void quorumWritesSucceedSoonAfterJoiningNodeAndMemberDie() {
        ChangingCluster cluster = joining(Mutant.NONE);
        cluster.world().kill(NEWCOMER);
        cluster.world().kill(node(3));
        assertThat(cluster.write(KEYS, 2, Consistency.QUORUM)).hasSizeLessThan(KEYS.size());

        cluster.world().run(ABANDON_TIME);

        assertThat(cluster.write(KEYS, 3, Consistency.QUORUM)).isEqualTo(KEYS);
        assertThat(cluster.read(node(2), KEYS, Consistency.QUORUM)).containsOnly(3);
    }

    @Test
    void quickRestartsDoNotEndJoin() {
        ChangingCluster cluster = joining(Mutant.NONE);
        for (int restart = 0; restart < 3; restart++) {
            cluster.world().stop(NEWCOMER);
            cluster.world().run(Duration.ofSeconds(15));
            cluster.world().start(NEWCOMER);
            cluster.world().run(Duration.ofSeconds(5));
        }
        cluster.release();

        cluster.awaitStable(4);
        assertThat(cluster.ring().abandonment()).isNull();
    }

    @Test
    void nodeThatJoinsAgainCopiesOnlyWhatItLacksAndRestoresNoDeletedKey() {
        ChangingCluster cluster = joining(Mutant.NONE);
        cluster.world().run(Duration.ofSeconds(20));
        Ring joint = cluster.ring();
        List<Integer> copied = RingSteps.partitionsToCatchUp(joint, NEWCOMER).subList(0, 2);
        List<Key> kept = KEYS.stream()
                .filter(key -> joint.partitionOf(key.slot()) == copied.getFirst())
                .toList();
        List<Key> deleted = KEYS.stream()
                .filter(key -> joint.partitionOf(key.slot()) == copied.getLast())
                .toList();
        cluster.world().kill(NEWCOMER);
        cluster.awaitStable(3);
        assertThat(cluster.write(deleted, ChangingCluster.ABSENT, Consistency.ALL))
                .isEqualTo(deleted);
        // The members purge the tombstones meanwhile.
        cluster.world().run(Duration.ofMinutes(1));
        Set<Key> transferred = new HashSet<>();
        cluster.drop((to, message) -> {
            if (to.equals(NEWCOMER) && message instanceof SyncReply.Entries page) {
                page.entries().forEach(entry -> transferred.add(entry.key()));
            }
            return false;
        });

        cluster.release();
        cluster.world().start(NEWCOMER);
        cluster.awaitStable(4);

        assertThat(transferred).isNotEmpty().doesNotContainAnyElementsOf(kept);
        assertThat(cluster.read(NEWCOMER, kept, Consistency.ONE)).containsOnly(1);
        assertThat(cluster.read(NEWCOMER, deleted, Consistency.ONE)).containsOnly(ChangingCluster.ABSENT);
    }

    @Test
    void joiningNodeThatWasCutOffJoinsAgainAtOnce() {
        assertThat(joinsAgainAfterCut(Mutant.NONE)).isTrue();
        assertThat(joinsAgainAfterCut(MembershipMutants.STAY_OUT_AFTER_ABANDONMENT))
                .isFalse();
    }

    /** The second attempt outlasts the delay, so it fails if the members still ignore the node's gossip. */
    private static boolean joinsAgainAfterCut(Mutant mutant) {
        ChangingCluster cluster = joining(mutant);
        Runnable heal = isolate(cluster, NEWCOMER);
        cluster.await(() -> cluster.ring().transition() == null);
        Abandonment first = cluster.ring().abandonment();
        heal.run();
        cluster.world().run(ABANDON_TIME);
        assertThat(cluster.ring().abandonment()).isNotNull().isEqualTo(first);
        cluster.release();
        return cluster.world().runUntil(() -> cluster.isStable(4), Duration.ofMinutes(1));
    }

    @Test
    void nodeStaysOutAfterOperatorAbortsItsSecondAttempt() {
        ChangingCluster cluster = joining(Mutant.NONE);
        cluster.world().kill(NEWCOMER);
        cluster.awaitStable(3);
        cluster.startNewcomer(null);
        cluster.await(() -> cluster.ring().equals(cluster.world().ringOf(NEWCOMER)));

        assertStaysOutAfterAbort(cluster);
    }

    private static void assertStaysOutAfterAbort(ChangingCluster cluster) {
        cluster.request(new RingChange.Abort(NEWCOMER));
        cluster.awaitStable(3);
        long epoch = cluster.ring().epoch();
        cluster.world().run(Duration.ofMinutes(1));

        assertThat(cluster.ring().epoch()).isEqualTo(epoch);
    }

    @Test
    void nodeThatWasDownDuringOperatorsAbortJoinsAtItsNextStart() {
        ChangingCluster cluster = joining(Mutant.NONE);
        cluster.world().kill(NEWCOMER);
        cluster.request(new RingChange.Abort(NEWCOMER));
        cluster.awaitStable(3);
        cluster.release();

        cluster.world().start(NEWCOMER);

        cluster.awaitStable(4);
        assertThat(cluster.read(NEWCOMER, KEYS, Consistency.ALL)).containsOnly(1);
    }

    @Test
    void nodeStaysOutAfterOperatorAbortsJoinThatItHasResumed() {
        ChangingCluster cluster = joining(Mutant.NONE);
        cluster.world().run(Duration.ofSeconds(5));
        cluster.world().kill(NEWCOMER);
        cluster.world().start(NEWCOMER);
        cluster.world().run(Duration.ofSeconds(5));

        assertStaysOutAfterAbort(cluster);
    }

    /** While one of three members is replaced, the ring has a single voter, which could decide alone. */
    @Test
    void voterThatIsCutOffAbandonsNothing() {
        ChangingCluster cluster = new ChangingCluster(3, Mutant.NONE);
        cluster.world().lose(node(3));
        cluster.holdAt(node -> Phase.COPYING);
        cluster.startNewcomer(node(3));
        assertThat(cluster.ring().voters()).hasSize(1);
        NodeId voter = cluster.ring().voters().getFirst();

        Runnable heal = isolate(cluster, voter);
        cluster.world().run(Duration.ofMinutes(2));
        // The voter reaches the other member some seconds before it learns of the replacement.
        Runnable healNewcomer = isolate(cluster, NEWCOMER);
        heal.run();
        cluster.world().run(Duration.ofSeconds(10));
        healNewcomer.run();
        cluster.release();

        cluster.awaitStable(3);
        assertThat(cluster.ring().abandonment()).isNull();
        assertThat(cluster.ring().member(NEWCOMER)).isNotNull();
    }

    @Test
    void brokenLinkToOneVoterAbandonsNothing() {
        ChangingCluster cluster = joining(Mutant.NONE);
        cluster.world().cut(Set.of(node(1)), Set.of(NEWCOMER));
        cluster.world().cut(Set.of(NEWCOMER), Set.of(node(1)));
        cluster.world().run(Duration.ofMinutes(2));
        cluster.release();

        cluster.awaitStable(4);
        assertThat(cluster.ring().abandonment()).isNull();
    }

    /** Cuts a node off from all others, and returns the action that reconnects it. */
    private static Runnable isolate(ChangingCluster cluster, NodeId node) {
        Set<NodeId> others = new HashSet<>(cluster.world().nodes());
        others.remove(node);
        List<Runnable> heals = List.of(
                cluster.world().cut(Set.of(node), others), cluster.world().cut(others, Set.of(node)));
        return () -> heals.forEach(Runnable::run);
    }
}

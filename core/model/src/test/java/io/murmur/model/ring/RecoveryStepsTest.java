package io.murmur.model.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.NodeId;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecoveryStepsTest {

    /** Nodes 1 to 3 are in one region and have three of the five votes. Nodes 4 to 6 are in another. */
    private static final Ring RING = RingPlanner.first(
            16,
            3,
            IntStream.rangeClosed(1, 6)
                    .mapToObj(n -> new Member(id(n), "n" + n, "host", 7000 + n, n <= 3 ? "west" : "east", "z" + n, 1))
                    .toList());

    private static NodeId id(int number) {
        return new NodeId(0, number);
    }

    private static Set<NodeId> ids(int... numbers) {
        return IntStream.of(numbers).mapToObj(RecoveryStepsTest::id).collect(Collectors.toSet());
    }

    private static Ring finish(Ring joint) throws RingSteps.Refused {
        Ring ring = joint;
        for (NodeId node : RingSteps.pendingNodes(joint)) {
            ring = RingSteps.synced(ring, node);
        }
        return ring;
    }

    @Test
    void everySurvivorReadsAllOthers() throws Exception {
        Ring joint = RecoverySteps.start(RING, ids(1, 2, 3));

        assertThat(RecoverySteps.isRecoveryBetween(RING.epoch() + 1_000_000, joint.epoch()))
                .isTrue();
        assertThat(joint.voters()).hasSameElementsAs(ids(4, 5, 6));
        assertThat(RingSteps.pendingNodes(joint)).isEqualTo(ids(4, 5, 6));
        assertThat(RingSteps.sources(joint, id(4), 0)).hasSameElementsAs(ids(5, 6));
        assertThat(RingSteps.hasEnoughSources(joint, 0, ids(4, 5), List.of(3))).isFalse();
        assertThat(RingSteps.hasEnoughSources(joint, 0, ids(4, 5, 6))).isTrue();
        assertThat(finish(joint).fenced()).map(Member::id).hasSameElementsAs(ids(1, 2, 3));
    }

    @Test
    void recoversFromLossOfRegionWithMinorityOfVoters() throws Exception {
        assertThat(finish(RecoverySteps.start(RING, ids(4, 5, 6))).members()).hasSize(3);
    }

    @Test
    void rejectsNeedlessOrImpossibleRecovery() {
        assertThatThrownBy(() -> RecoverySteps.start(RING, ids(1))).hasMessageContaining("use 'ring remove'");
        assertThatThrownBy(() -> RecoverySteps.start(RING, ids(1, 2, 3, 4, 5, 6)))
                .hasMessageContaining("no member would survive");
        assertThatThrownBy(() -> RecoverySteps.start(RING, ids(1, 2, 9))).hasMessageContaining("not a member");
    }

    @Test
    void abortsChangeInProgress() throws Exception {
        Ring leaving = RingSteps.start(RING, new RingChange.Leave(id(6)));

        assertThat(finish(RecoverySteps.start(leaving, ids(1, 2, 3))).members())
                .map(Member::id)
                .hasSameElementsAs(ids(4, 5, 6));
    }

    @Test
    void abortsChangeOfReplicationFactor() throws Exception {
        Ring lowering = RingSteps.start(RING, new RingChange.SetReplicas(null, 2));

        assertThat(finish(RecoverySteps.start(lowering, ids(1, 2, 3))).owners(0))
                .hasSameElementsAs(ids(4, 5, 6));
    }

    @Test
    void recoveryCanBeExtendedButNotAborted() throws Exception {
        Ring joint = RecoverySteps.start(RING, ids(1, 2, 3));

        assertThatThrownBy(() -> RingSteps.start(joint, new RingChange.Abort(id(1))))
                .hasMessageContaining("cannot be aborted");
        assertThat(finish(RecoverySteps.start(joint, ids(6))).members())
                .map(Member::id)
                .hasSameElementsAs(ids(4, 5));
    }

    @Test
    void singleSurvivorTakesOverPartitionsWithoutReplicas() throws Exception {
        Ring ring = RingPlanner.first(16, 1, RING.members());

        Ring joint = RecoverySteps.start(ring, ids(1, 2, 3, 4, 5));

        assertThat(RingSteps.partitionsToCatchUp(joint, id(6)))
                .hasSize(16)
                .allMatch(partition -> RingSteps.hasEnoughSources(joint, partition, ids(6)));
        assertThat(finish(joint).voters()).containsExactly(id(6));
    }
}

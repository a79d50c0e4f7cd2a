package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RingUpdateTest {

    private static final Ring STABLE = RingPlanner.first(Nodes.PARTITIONS, 2, Nodes.members(4));
    private static final NodeId A = Nodes.id(0);
    private static final NodeId B = Nodes.id(1);

    static List<RingChange> changes() {
        return List.of(
                new RingChange.Join(Nodes.member(5)),
                new RingChange.Leave(A),
                new RingChange.Remove(A),
                new RingChange.Replace(A, Nodes.member(5)),
                new RingChange.Move(A, "zone-2", 3),
                new RingChange.Relocate(A, "elsewhere", 7));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void changeCountsAsAppliedOnceStarted(RingChange change) throws RingSteps.Refused {
        RingUpdate step = new RingUpdate.Change(change);

        assertThat(step.isApplied(STABLE)).isFalse();
        Ring ring = step.applyTo(STABLE);
        assertThat(step.isApplied(ring)).isTrue();
        while (ring.transition() != null) {
            ring = RingSteps.synced(
                    ring, RingSteps.pendingNodes(ring).iterator().next());
            assertThat(step.isApplied(ring)).isTrue();
        }
    }

    @ParameterizedTest
    @MethodSource("changes")
    void abortedChangeIsNotApplied(RingChange change) throws RingSteps.Refused {
        RingUpdate step = new RingUpdate.Change(change);
        Ring joint = step.applyTo(STABLE);
        if (joint.transition() != null) {
            assertThat(step.isApplied(RingSteps.start(joint, new RingChange.Abort(change.subject()))))
                    .isFalse();
        }
    }

    @Test
    void changeDoesNotCountAsAppliedWhileBeingReversed() throws RingSteps.Refused {
        Member a = Objects.requireNonNull(STABLE.member(A));
        Ring leaves = RingSteps.start(STABLE, new RingChange.Leave(A));
        Ring moves = RingSteps.start(STABLE, new RingChange.Move(A, "zone-2", 3));

        assertThat(new RingUpdate.Change(new RingChange.Join(a)).isApplied(leaves))
                .isFalse();
        assertThat(new RingUpdate.Change(new RingChange.Move(A, a.zone(), a.weight())).isApplied(moves))
                .isFalse();
        assertThat(new RingUpdate.Change(new RingChange.Move(A, a.zone(), a.weight())).isApplied(STABLE))
                .isTrue();
        assertThat(new RingUpdate.Change(new RingChange.Leave(B)).isApplied(leaves))
                .isFalse();
    }

    @Test
    void joinMatchesSameNodeAtDifferentAddress() throws RingSteps.Refused {
        Member member = Nodes.member(5);
        Member moved = new Member(member.id(), member.name(), "elsewhere", 1, member.region(), member.zone(), 1);
        Ring joins = RingSteps.start(STABLE, new RingChange.Join(member));

        assertThat(new RingUpdate.Change(new RingChange.Join(moved)).isApplied(joins))
                .isTrue();
        assertThat(new RingUpdate.Change(new RingChange.Relocate(moved.id(), "elsewhere", 1)).isApplied(joins))
                .isFalse();
    }

    @Test
    void abortNeverCountsAsAlreadyApplied() throws RingSteps.Refused {
        Ring joins = RingSteps.start(STABLE, new RingChange.Join(Nodes.member(5)));

        assertThat(new RingUpdate.Change(new RingChange.Abort(Nodes.id(5))).isApplied(joins))
                .isFalse();
        assertThat(new RingUpdate.Change(new RingChange.Abort(Nodes.id(5))).isApplied(STABLE))
                .isFalse();
    }

    @Test
    void catchUpAppliesOnlyToItsOwnChange() throws RingSteps.Refused {
        Ring first = RingSteps.start(STABLE, new RingChange.Join(Nodes.member(5)));
        RingUpdate.Synced synced = new RingUpdate.Synced(Nodes.id(5), RingUpdate.changeStartEpoch(first));
        Ring relocated = RingSteps.start(first, new RingChange.Relocate(A, "elsewhere", 1));
        Ring again = RingSteps.start(
                RingSteps.start(relocated, new RingChange.Abort(Nodes.id(5))), new RingChange.Join(Nodes.member(5)));

        assertThat(RingUpdate.changeStartEpoch(STABLE)).isZero();
        assertThat(RingUpdate.changeStartEpoch(first)).isEqualTo(2);
        assertThat(synced.isApplied(first)).isFalse();
        assertThat(synced.isApplied(relocated)).isFalse();
        assertThat(synced.isApplied(synced.applyTo(relocated))).isTrue();
        assertThat(synced.isApplied(again)).isTrue();
    }
}

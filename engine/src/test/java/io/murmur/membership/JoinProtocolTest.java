package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.RingMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how node c joins a ring whose only voter is node a. */
class JoinProtocolTest {

    private static final NodeId A = Nodes.id(0);
    private static final NodeId B = Nodes.id(1);
    private static final Member SELF = Nodes.member(2);
    private static final Ring STABLE = RingPlanner.first(Nodes.PARTITIONS, 3, Nodes.members(2));

    private final ConsensusFixture fixture = new ConsensusFixture(SELF.id());
    private final List<String> rejections = new ArrayList<>();
    private PreviousIdentity.Verdict verdict = PreviousIdentity.Verdict.REPLACE;

    private NodeId alive = A;

    private JoinProtocol start(Member self, @Nullable NodeId replaces) throws IOException {
        JoinProtocol protocol = JoinProtocol.start(
                self,
                replaces,
                fixture.consensus,
                fixture.store,
                fixture.timers,
                fixture.random(),
                node -> node.equals(alive) ? PreviousIdentity.Verdict.WAIT : verdict,
                rejections::add);
        fixture.runPending();
        return protocol;
    }

    @Test
    void retriesJoinUntilAccepted() throws IOException {
        start(SELF, null);
        fixture.advance(60_000);
        assertThat(fixture.sent).isEmpty();

        fixture.receive(A, new RingMessage.Decided(1, STABLE));
        fixture.advance(60_000);
        assertThat(fixture.take(RingMessage.Prepare.class)).hasSizeGreaterThan(5);
        fixture.advance(60_000);
        Ring proposed = acceptNextProposal();

        assertThat(proposed).isEqualTo(step(STABLE, new RingChange.Join(SELF)));
        assertThat(fixture.consensus.ring()).isEqualTo(proposed);
        fixture.sent.clear();
        fixture.advance(60_000);
        assertThat(fixture.sent).isEmpty();
        assertThat(rejections).isEmpty();
    }

    /** Replies as the voter until a ring is decided, and returns that ring. */
    private Ring acceptNextProposal() {
        for (int tries = 0; tries < 1_000; tries++) {
            for (RingMessage.Prepare prepare : fixture.take(RingMessage.Prepare.class)) {
                fixture.receive(A, new RingMessage.Promise(1, prepare.epoch(), prepare.ballot(), null, null));
                for (RingMessage.Accept accept : fixture.take(RingMessage.Accept.class)) {
                    fixture.receive(A, new RingMessage.Accepted(1, accept.ring().epoch(), accept.ballot()));
                    return accept.ring();
                }
            }
            fixture.advance(100);
        }
        throw new AssertionError("nothing is proposed");
    }

    /** Returns member b with a new node id, as after the loss of its disk. */
    private static Member wiped() {
        Member previous = Objects.requireNonNull(STABLE.member(B));
        return new Member(
                SELF.id(),
                previous.name(),
                previous.host(),
                previous.port(),
                previous.region(),
                previous.zone(),
                previous.weight());
    }

    @Test
    void wipedNodeReplacesItsDeadPreviousIdentity() throws IOException {
        verdict = PreviousIdentity.Verdict.WAIT;
        fixture.receive(A, new RingMessage.Decided(1, STABLE));
        start(wiped(), null);
        fixture.advance(60_000);
        assertThat(fixture.sent).isEmpty();
        assertThat(rejections).isEmpty();

        verdict = PreviousIdentity.Verdict.REPLACE;

        assertThat(acceptNextProposal()).isEqualTo(step(STABLE, new RingChange.Replace(B, wiped())));
    }

    @Test
    void requiresOperatorWhenReplacementWouldLoseData() throws IOException {
        verdict = PreviousIdentity.Verdict.NEEDS_OPERATOR;
        fixture.receive(A, new RingMessage.Decided(1, STABLE));
        start(wiped(), null);
        fixture.advance(60_000);

        assertThat(fixture.sent).isEmpty();
        assertThat(rejections).singleElement().asString().contains("'replace'");
    }

    @Test
    void doesNotReplaceSameNameAtDifferentAddress() throws IOException {
        Member previous = Objects.requireNonNull(STABLE.member(B));
        Member other = new Member(
                SELF.id(),
                previous.name(),
                previous.host(),
                previous.port() + 1,
                previous.region(),
                previous.zone(),
                previous.weight());
        fixture.receive(A, new RingMessage.Decided(1, STABLE));
        start(other, null);
        fixture.advance(60_000);

        assertThat(fixture.sent).isEmpty();
        assertThat(rejections).singleElement().asString().contains("'replace'");
    }

    @Test
    void replacesConfiguredMemberOnlyOnceItIsDead() throws IOException {
        alive = B;
        fixture.receive(A, new RingMessage.Decided(1, STABLE));
        start(SELF, B);
        fixture.advance(60_000);
        assertThat(fixture.sent).isEmpty();

        alive = A;
        assertThat(acceptNextProposal()).isEqualTo(step(STABLE, new RingChange.Replace(B, SELF)));
    }

    @Test
    void doesNotRepeatReplacementOfMemberThatHasReturned() throws IOException {
        Ring joint = step(STABLE, new RingChange.Replace(B, SELF));
        fixture.receive(A, new RingMessage.Decided(1, joint));
        start(SELF, null).onRestart();
        verdict = PreviousIdentity.Verdict.ALIVE;
        fixture.receive(A, new RingMessage.Decided(1, step(joint, new RingChange.Abort(SELF.id()))));
        fixture.runPending();
        assertThat(rejections).singleElement().asString().contains("is running again");

        verdict = PreviousIdentity.Verdict.REPLACE;
        fixture.advance(60_000);

        assertThat(fixture.take(RingMessage.Prepare.class)).isEmpty();
    }

    @Test
    void abortsOtherReplacementOnlyOnceItIsDead() throws IOException {
        Ring joint = step(STABLE, new RingChange.Replace(B, Nodes.member(3)));
        alive = Nodes.id(3);
        fixture.receive(A, new RingMessage.Decided(1, joint));
        start(SELF, B);
        fixture.advance(60_000);
        assertThat(fixture.sent).isEmpty();

        alive = A;
        assertAbortsAndThenStarts(joint, new RingChange.Replace(B, SELF));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void continuesInheritedReplacementAfterRestartUnlessMemberIsRemoved(boolean isRemoved) throws Exception {
        Member previous = new Member(Nodes.id(3), SELF.name(), SELF.host(), SELF.port(), SELF.region(), SELF.zone(), 1);
        Ring joint = step(STABLE, new RingChange.Replace(B, previous));
        fixture.receive(A, new RingMessage.Decided(1, joint));
        start(SELF, null);
        Ring aborted = acceptNextProposal();
        fixture.restart();
        fixture.sent.clear();
        Ring ring = isRemoved ? done(step(aborted, new RingChange.Remove(B))) : aborted;
        fixture.receive(A, new RingMessage.Decided(1, ring));

        start(SELF, null);

        assertThat(acceptNextProposal())
                .isEqualTo(step(ring, isRemoved ? new RingChange.Join(SELF) : new RingChange.Replace(B, SELF)));
        assertThat(RingFiles.loadReplaces(fixture.store)).isNull();
    }

    @Test
    void abortsChangeInWhichItsPreviousIdentityMustCatchUp() throws IOException {
        Ring joint = step(STABLE, new RingChange.Leave(A));
        fixture.receive(A, new RingMessage.Decided(1, joint));
        start(wiped(), null);

        assertAbortsAndThenStarts(joint, new RingChange.Replace(B, wiped()));
    }

    @Test
    void waitsForChangeThatCanEndWithoutItsPreviousIdentity() throws IOException {
        fixture.receive(A, new RingMessage.Decided(1, step(STABLE, new RingChange.Leave(B))));
        start(wiped(), null);
        fixture.advance(60_000);

        assertThat(fixture.sent).isEmpty();
        assertThat(rejections).isEmpty();
    }

    @Test
    void joinsIfItsPreviousIdentityIsRemovedDuringTheRequest() throws IOException, RingSteps.Refused {
        fixture.receive(A, new RingMessage.Decided(1, STABLE));
        start(wiped(), null);
        Ring removed = done(step(STABLE, new RingChange.Remove(B)));
        fixture.receive(A, new RingMessage.Decided(1, removed));

        assertThat(acceptNextProposal()).isEqualTo(step(removed, new RingChange.Join(wiped())));
    }

    private void assertAbortsAndThenStarts(Ring joint, RingChange change) {
        Ring aborted = step(
                joint,
                new RingChange.Abort(
                        Objects.requireNonNull(joint.transition()).change().subject()));
        assertThat(acceptNextProposal()).isEqualTo(aborted);
        assertThat(acceptNextProposal()).isEqualTo(step(aborted, change));
        assertThat(rejections).isEmpty();
    }

    @Test
    void waitsForConflictingChange() throws IOException {
        Ring busy = step(STABLE, new RingChange.Join(Nodes.member(3)));
        fixture.receive(A, new RingMessage.Decided(1, busy));
        start(SELF, null);
        fixture.advance(30_000);
        assertThat(fixture.sent).isEmpty();

        Ring free = step(busy, new RingChange.Abort(Nodes.id(3)));
        fixture.receive(A, new RingMessage.Decided(1, free));

        assertThat(acceptNextProposal()).isEqualTo(step(free, new RingChange.Join(SELF)));
        assertThat(rejections).isEmpty();
    }

    @Test
    void reportsPermanentRejectionOnceAndStops() throws IOException {
        Member namesake = new Member(SELF.id(), "a", "c", 7000, "region", "zone-2", 1);
        fixture.receive(A, new RingMessage.Decided(1, STABLE));
        start(namesake, null);
        fixture.receive(A, new RingMessage.Decided(1, step(STABLE, new RingChange.Relocate(B, "elsewhere", 1))));
        fixture.advance(60_000);

        assertThat(rejections).singleElement().asString().contains("choose another name");
        assertThat(fixture.sent).isEmpty();
    }

    @Test
    void updatesChangedAddressInRing() throws IOException {
        Ring joint = step(STABLE, new RingChange.Join(SELF));
        Member moved = new Member(SELF.id(), SELF.name(), "elsewhere", 7001, "region", "zone-2", 1);
        fixture.receive(A, new RingMessage.Decided(1, joint));
        start(moved, null);

        Ring relocated = acceptNextProposal();

        assertThat(Objects.requireNonNull(relocated.member(SELF.id())).address())
                .isEqualTo("elsewhere:7001");
        assertThat(RingSteps.pendingNodes(relocated)).contains(SELF.id());
    }

    @Test
    void doesNotRejoinAfterLeaving() throws IOException, RingSteps.Refused {
        Ring in = done(step(STABLE, new RingChange.Join(SELF)));
        fixture.receive(A, new RingMessage.Decided(1, in));
        start(SELF, null);
        Ring out = done(step(in, new RingChange.Leave(SELF.id())));
        fixture.receive(A, new RingMessage.Decided(1, out));
        fixture.advance(60_000);
        assertThat(rejections).singleElement().asString().contains("has left the ring, or was removed");
        assertThat(fixture.take(RingMessage.Prepare.class)).isEmpty();

        fixture.restart();
        start(SELF, null);
        fixture.advance(60_000);

        assertThat(fixture.sent).isEmpty();
        assertThat(rejections).hasSize(2);
        // A join proposed by another node clears the flag.
        fixture.receive(A, new RingMessage.Decided(1, step(out, new RingChange.Join(SELF))));
        fixture.restart();
        assertThat(RingFiles.loadWasMember(fixture.store)).isFalse();
    }

    @Test
    void doesNotRejoinAfterCrashThatFollowsStoringTheFinalRing() throws IOException, RingSteps.Refused {
        Ring in = done(step(STABLE, new RingChange.Join(SELF)));
        fixture.receive(A, new RingMessage.Decided(1, in));
        start(SELF, null);
        fixture.advance(1);
        // After this restart the ring is stored, but no join protocol reacts to it.
        fixture.restart();
        assertThat(JoinProtocol.hasLeft(SELF.id(), fixture.store)).isFalse();
        fixture.receive(A, new RingMessage.Decided(1, done(step(in, new RingChange.Leave(SELF.id())))));

        fixture.restart();
        start(SELF, null);

        assertThat(rejections).singleElement().asString().contains("has left the ring");
        assertThat(JoinProtocol.hasLeft(SELF.id(), fixture.store)).isTrue();
    }

    @Test
    void retriesAbortedJoinOnlyAfterRestart() throws IOException {
        Ring joint = step(STABLE, new RingChange.Join(SELF));
        fixture.receive(A, new RingMessage.Decided(1, joint));
        start(SELF, null);
        Ring aborted = step(joint, new RingChange.Abort(SELF.id()));
        fixture.receive(A, new RingMessage.Decided(1, aborted));
        fixture.advance(60_000);
        assertThat(rejections).singleElement().asString().contains("join was aborted");
        assertThat(fixture.sent).isEmpty();

        fixture.restart();
        start(SELF, null);

        assertThat(acceptNextProposal()).isEqualTo(step(aborted, new RingChange.Join(SELF)));
    }

    private static Ring done(Ring joint) throws RingSteps.Refused {
        Ring ring = joint;
        while (ring.transition() != null) {
            ring = RingSteps.synced(
                    ring, RingSteps.pendingNodes(ring).iterator().next());
        }
        return ring;
    }

    private static Ring step(Ring ring, RingChange change) {
        try {
            return RingSteps.start(ring, change);
        } catch (RingSteps.Refused e) {
            throw new IllegalArgumentException(e);
        }
    }
}

package io.murmur.quorum.paxos;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.ForwardedResult;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AppliedOperation;
import io.murmur.peer.PeerReply.History;
import io.murmur.peer.PeerReply.Promised;
import io.murmur.peer.PeerRequest.Accept;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests how a coordinator leaves operations to another replica, and takes them over again. */
class ForwarderTest {
    private static final Version BALLOT = version(WALL_MILLIS + 1, SECOND);
    private static final Duration PAST_SILENCE = Duration.ofMillis(70);

    private ShardTestBench bench = withOwners(2, 3, 4);

    /** Returns a fixture in which node 1 shares its zone with node 2. */
    private static ShardTestBench withOwners(int... owners) {
        List<Member> members = new ArrayList<>(Layouts.members(4));
        members.set(0, new Member(SELF, "n1", "host", 7000, "region-0", "zone-2", 1));
        return new ShardTestBench(Layouts.owning(1, members, Layouts.nodes(owners))).warmUp();
    }

    private ForwardedOperation forwarded() {
        return bench.lastTo(SECOND, ForwardedOperation.class);
    }

    private Version forwardedId() {
        return Objects.requireNonNull(forwarded().origin()).version();
    }

    private void complete(ForwardedOperation request) {
        bench.receive(SECOND, new ForwardedResult(request.id(), 1, BALLOT, null, 2));
    }

    private void runBothPhases(List<AppliedOperation> applied) {
        Promised promise = new Promised(
                bench.lastTo(SECOND, Prepare.class).id(),
                1,
                live(WALL_MILLIS + 2, "other"),
                true,
                List.of(),
                applied,
                List.of(),
                History.NONE,
                0);
        List<NodeId> majority = Layouts.nodes(3, 4);
        majority.forEach(replica -> bench.receive(replica, promise));
        majority.forEach(bench::acknowledge);
    }

    private void putWithConflict() {
        bench.put("value", Consistency.QUORUM);
        bench.preempt(SECOND, BALLOT);
        bench.preempt(THIRD, BALLOT);
        bench.advance(Duration.ofMillis(5));
    }

    @Test
    void nonReplicaForwardsToReplicaInItsZone() {
        bench = withOwners(3, 2, 4);
        bench.put("value", Consistency.QUORUM);

        complete(forwarded());

        assertThat(bench.result()).isEqualTo(new Written(BALLOT, 2, 2, 0));
        assertThat(bench.sent).hasSize(1);
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void replicaForwardsContendedKeyToFirstReplica() {
        bench = withOwners(2, 3, 1);
        putWithConflict();

        complete(forwarded());

        assertThat(bench.result(Written.class).version()).isEqualTo(BALLOT);
    }

    @Test
    void firstReplicaRunsContendedKeyItself() {
        bench = withOwners(1, 2, 3);
        putWithConflict();

        assertThat(bench.lastTo(SECOND, Object.class)).isInstanceOf(Prepare.class);
    }

    @Test
    void doesNotForwardAtLevelAll() {
        bench.put("value", Consistency.ALL);

        assertThat(bench.sentTo(SECOND, Object.class)).hasExactlyElementsOfTypes(Prepare.class);
    }

    @Test
    void takesOverFromSilentTargetAndThenAvoidsIt() {
        bench.put("value", Consistency.QUORUM);
        bench.advance(PAST_SILENCE);

        runBothPhases(List.of());
        complete(forwarded());

        assertThat(bench.proposedValue()).isEqualTo("value");
        assertThat(bench.result(Written.class).version().node()).isEqualTo(SELF);
        assertThat(bench.lastTo(SECOND, Accept.class).links().getFirst().operations())
                .extracting(AppliedOperation::name)
                .containsExactly(forwardedId());
        bench.put("next", Consistency.QUORUM);
        assertThat(bench.sentTo(SECOND, ForwardedOperation.class)).hasSize(1);
    }

    @Test
    void takeoverDoesNotRepeatWriteThatTheTargetHasApplied() {
        bench.put("value", Consistency.QUORUM);
        bench.advance(PAST_SILENCE);

        runBothPhases(List.of(new AppliedOperation(forwardedId(), true, null)));

        assertThat(bench.proposedValue()).isEqualTo("other");
        assertThat(bench.result()).isInstanceOf(Written.class);
    }

    @Test
    void doesNotForwardRightAfterRingChange() {
        bench.adopt(Layouts.atEpoch(2, bench.ring));

        bench.put("value", Consistency.QUORUM);

        assertThat(bench.sentTo(SECOND, Object.class)).hasExactlyElementsOfTypes(Prepare.class);
    }

    @Test
    void takesOverImmediatelyAfterRejection() {
        bench.put("value", Consistency.QUORUM);

        bench.receive(SECOND, new PeerReply.Refused(forwarded().id(), 1, new Failure.Overloaded("there")));

        assertThat(bench.lastTo(THIRD, Prepare.class).operations()).containsExactly(forwardedId());
    }

    @Test
    void forwardedWriteTimesOutWithUnknownEffect() {
        bench.put("value", Consistency.QUORUM);

        bench.advance(Duration.ofSeconds(1));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void writeDoesNotOvertakeOperationThatCannotBeForwarded() {
        bench.put("1", Consistency.QUORUM);
        bench.put("2", Consistency.QUORUM);
        bench.shard.update(
                KEY, bench.inFiveSeconds(), (current, now) -> new UpdateFunction.Update.Remove<>(true), outcome -> {});
        bench.endTask();
        bench.put("3", Consistency.QUORUM);
        List<ForwardedOperation> requests = bench.sentTo(SECOND, ForwardedOperation.class);
        assertThat(requests)
                .map(request -> ((Cell.Live) Objects.requireNonNull(request.cell())).bytes())
                .containsExactly(bytes("1"), bytes("2"));

        complete(requests.getLast());
        assertThat(bench.sent).hasSize(2);
        bench.advance(Duration.ofMillis(5));
        complete(requests.getFirst());
        bench.respond(SECOND, null);
        Layouts.nodes(3, 4).forEach(bench::acknowledge);

        assertThat(bench.proposedValue()).isEqualTo("3");
        assertThat(bench.replies).hasSize(3);
    }

    @Test
    void targetRunsWriteAndRead() {
        bench = withOwners(1, 2, 3);
        IdempotencyKey origin = new IdempotencyKey(BALLOT, bench.nanos(), false, 1);
        bench.receive(THIRD, new ForwardedOperation(7, 1, bench.inFiveSeconds(), KEY, live(1, "value"), origin));
        bench.advance(Duration.ZERO);
        bench.acknowledge(SECOND);
        Cell stored = Objects.requireNonNull(bench.storage.held.get(KEY));

        bench.receive(THIRD, new ForwardedOperation(8, 1, bench.inFiveSeconds(), KEY, null, null));
        bench.respond(SECOND, stored);

        assertThat(bench.sentTo(THIRD, ForwardedResult.class))
                .containsExactly(
                        new ForwardedResult(7, 1, stored.version(), null, 2),
                        new ForwardedResult(8, 1, stored.version(), stored, 2));
    }

    @Test
    void targetRejectsOperationOfAnotherEpoch() {
        bench = withOwners(1, 2, 3);

        bench.receive(THIRD, new ForwardedOperation(7, 2, bench.inFiveSeconds(), KEY, null, null));

        assertThat(bench.lastTo(THIRD, PeerReply.Refused.class).failure()).isInstanceOf(Failure.StaleRing.class);
    }
}

package io.murmur.quorum.write;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest.Hint;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests sloppy quorums, in which fallback nodes count towards the level (Dynamo section 4.6). */
class SloppyQuorumTest {

    private static final NodeId FOURTH = Layouts.node(4);
    private static final NodeId FIFTH = Layouts.node(5);
    private static final Failure FULL = new Failure.Overloaded("full");

    /** Nodes 1 to 3 are the replicas of every key; nodes 4 and 5 are the fallback nodes, in this order. */
    private final ShardTestBench bench =
            new ShardTestBench(Layouts.owning(1, Layouts.members(5), Layouts.nodes(1, 2, 3)));

    @Test
    void fallbackAckCountsForDeadReplica() {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);

        bench.putSloppy("value", Consistency.QUORUM);

        Hint hint = bench.lastTo(FOURTH, Hint.class);
        assertThat(hint.target()).isEqualTo(SECOND);
        assertThat(hint.key()).isEqualTo(KEY);
        assertThat(hint.cell()).isEqualTo(bench.storage.held.get(KEY));
        assertThat(bench.lastTo(FIFTH, Hint.class).target())
                .as("one fallback node per replica")
                .isEqualTo(THIRD);
        assertThat(bench.replies).as("the hints are not durable yet").isEmpty();
        bench.keep(FIFTH);
        Written written = bench.result(Written.class);
        assertThat(written.acknowledged()).isEqualTo(2);
        assertThat(written.required()).isEqualTo(2);
        assertThat(written.hintedAcks()).isEqualTo(1);
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTED_ACKS)).isEqualTo(1);
    }

    @Test
    void storesNoLocalHintAfterFallbackAck() {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);
        bench.putSloppy("value", Consistency.QUORUM);
        bench.keep(FIFTH);
        assertThat(bench.hints.requested).as("node 4 may still store the hint").isEmpty();

        bench.keep(FOURTH);
        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.hints.requested).isEmpty();
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void storesLocalHintWhenFallbackTimesOut() {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);
        bench.putSloppy("value", Consistency.QUORUM);
        bench.keep(FIFTH);

        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.hints.owners()).containsExactly(SECOND);
    }

    @Test
    void storesLocalHintWhenFallbackRejectsLate() {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);
        bench.putSloppy("value", Consistency.QUORUM);
        bench.keep(FIFTH);

        bench.reject(FOURTH, FULL);

        assertThat(bench.hints.owners()).containsExactly(SECOND);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void strictWriteUsesNoFallback(Consistency.Named level) {
        bench.dead.add(THIRD);

        bench.warmUp().put("value", level);
        bench.acknowledge(SECOND);

        assertThat(bench.sentTo(FOURTH, Hint.class)).isEmpty();
        assertThat(bench.result(Written.class).hintedAcks()).isZero();
    }

    @Test
    void usesNoFallbackWhenAllReplicasAreAlive() {
        bench.putSloppy("value", Consistency.QUORUM);
        bench.acknowledge(SECOND);
        bench.acknowledge(THIRD);
        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.result(Written.class).hintedAcks()).isZero();
        assertThat(bench.sentTo(FOURTH, Hint.class)).isEmpty();
        assertThat(bench.hints.requested).isEmpty();
    }

    @Test
    void duplicateFallbackAckCountsOnce() {
        bench.storage.isSlow = true;
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);
        bench.putSloppy("value", Consistency.QUORUM);

        bench.keep(FOURTH);
        bench.keep(FOURTH);

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void replacesRejectingFallback() {
        bench.dead.add(THIRD);
        bench.storage.isSlow = true;
        bench.putSloppy("value", Consistency.QUORUM);
        assertThat(bench.sentTo(FIFTH, Hint.class)).isEmpty();

        bench.reject(FOURTH, FULL);

        assertThat(bench.lastTo(FIFTH, Hint.class).target()).isEqualTo(THIRD);
        bench.acknowledge(SECOND);
        bench.keep(FIFTH);
        assertThat(bench.result(Written.class).hintedAcks()).isEqualTo(1);
    }

    @Test
    void usesFallbackForRejectingReplica() {
        bench.putSloppy("value", Consistency.ALL);
        bench.acknowledge(SECOND);

        bench.reject(THIRD, FULL);

        assertThat(bench.lastTo(FOURTH, Hint.class).target()).isEqualTo(THIRD);
        bench.keep(FOURTH);
        Written written = bench.result(Written.class);
        assertThat(written.acknowledged()).isEqualTo(3);
        assertThat(written.hintedAcks()).isEqualTo(1);
    }

    @Test
    void usesFallbackForUnresponsiveReplicaAfterHalfOfTimeout() {
        bench.storage.isSlow = true;
        bench.putSloppy("value", Consistency.ALL);
        bench.acknowledge(SECOND);
        bench.storage.catchUp();
        bench.advance(Duration.ofMillis(499));
        assertThat(bench.sentTo(FOURTH, Hint.class)).isEmpty();

        bench.advance(Duration.ofMillis(1));

        assertThat(bench.lastTo(FOURTH, Hint.class).target()).isEqualTo(THIRD);
        bench.acknowledge(THIRD);
        assertThat(bench.result(Written.class).hintedAcks())
                .as("the replica itself has acknowledged")
                .isZero();
    }

    @Test
    void unavailableWithTooFewFallbackNodes() {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);
        bench.dead.add(FIFTH);
        bench.putSloppy("value", Consistency.ALL);
        bench.advancePastGracePeriod();

        assertThat(bench.failure(Failure.Unavailable.class)).isEqualTo(new Failure.Unavailable(2, 3));
        assertThat(bench.sent).isEmpty();
        assertThat(bench.hints.requested).isEmpty();
    }

    @Test
    void failsWithUnknownEffectWhenLastFallbackRejects() {
        bench.dead.add(THIRD);
        bench.dead.add(FIFTH);
        bench.putSloppy("value", Consistency.ALL);
        bench.acknowledge(SECOND);

        bench.reject(FOURTH, FULL);

        assertThat(bench.failure(Failure.StorageFailed.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.hints.owners()).containsExactly(THIRD);
    }

    @Test
    void nonReplicaCoordinatorCanBeFallback() {
        ShardTestBench outside = new ShardTestBench(Layouts.owning(1, Layouts.members(4), Layouts.nodes(2, 3, 4)));
        outside.dead.add(FOURTH);
        outside.hints.isSlow = true;
        outside.putSloppy("value", Consistency.ALL);
        outside.acknowledge(SECOND);
        outside.acknowledge(THIRD);
        assertThat(outside.replies).as("not durable yet").isEmpty();

        outside.hints.catchUp();

        assertThat(outside.result(Written.class).hintedAcks()).isEqualTo(1);
        outside.advance(Duration.ofSeconds(2));
        assertThat(outside.hints.owners()).as("once").containsExactly(FOURTH);
    }

    @Test
    void replicaCoordinatorCannotBeFallback() {
        ShardTestBench all = new ShardTestBench(Layouts.ring(3));
        all.dead.add(THIRD);

        all.putSloppy("value", Consistency.ALL);
        all.advancePastGracePeriod();

        assertThat(all.failure(Failure.Unavailable.class)).isEqualTo(new Failure.Unavailable(2, 3));
    }

    @Test
    void ignoresFallbackAckOfSupersededRound() {
        bench.storage.isSlow = true;
        bench.dead.add(THIRD);
        bench.putSloppy("value", Consistency.QUORUM);
        Hint first = bench.lastTo(FOURTH, Hint.class);
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));
        bench.advance(Duration.ofMillis(40));
        Hint second = bench.lastTo(FOURTH, Hint.class);
        assertThat(second.cell().version().isAfter(first.cell().version())).isTrue();
        bench.acknowledge(SECOND);

        bench.receive(FOURTH, new PeerReply.HintStored(first.id(), 1));

        assertThat(bench.replies).isEmpty();
        bench.keep(FOURTH);
        assertThat(bench.result(Written.class).version())
                .isEqualTo(second.cell().version());
    }

    @Test
    void ignoresLocalHintOfSupersededRound() {
        ShardTestBench outside = new ShardTestBench(Layouts.owning(1, Layouts.members(4), Layouts.nodes(2, 3, 4)));
        outside.dead.add(FOURTH);
        outside.hints.isSlow = true;
        outside.putSloppy("value", Consistency.QUORUM);
        outside.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));
        outside.advance(Duration.ofMillis(40));
        outside.acknowledge(THIRD);
        assertThat(outside.hints.requested).as("one for each round").hasSize(2);

        outside.hints.requested.get(0).callback().accept(true);

        assertThat(outside.replies).isEmpty();
        outside.hints.requested.get(1).callback().accept(true);
        assertThat(outside.result(Written.class).version())
                .isEqualTo(outside.hints.requested.get(1).cell().version());
    }

    @Test
    void ignoresUnsolicitedHintAck() {
        bench.storage.isSlow = true;
        bench.dead.add(THIRD);
        bench.putSloppy("value", Consistency.ONE);
        long id = bench.lastTo(SECOND, Write.class).id();

        bench.receive(FIFTH, new PeerReply.HintStored(id, 1));
        bench.receive(SECOND, new PeerReply.HintStored(id, 1));
        bench.receive(SELF, new PeerReply.HintStored(id, 1));

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void reroutesWhenFallbackHasNewerRing() {
        bench.dead.add(THIRD);
        bench.putSloppy("value", Consistency.ALL);
        bench.acknowledge(SECOND);
        bench.dead.add(FIFTH);
        bench.rejectAsStale(FOURTH, 2);
        assertThat(bench.replies).isEmpty();
        assertThat(bench.askedForRing).contains(FOURTH);

        bench.dead.clear();
        bench.adopt(Layouts.owning(2, Layouts.members(5), Layouts.nodes(1, 2, 4)));

        bench.acknowledge(SECOND);
        bench.acknowledge(FOURTH);
        assertThat(bench.result(Written.class).hintedAcks()).isZero();
    }

    /** Two regions of four; the first three of each own every key. */
    private static ShardTestBench twoRegions() {
        return new ShardTestBench(Layouts.owning(1, Layouts.members(4, 4), Layouts.nodes(1, 2, 3, 5, 6, 7)));
    }

    @Test
    void regionAwareLevelUsesOnlySameRegionFallback() {
        ShardTestBench wide = twoRegions();
        wide.dead.addAll(Layouts.nodes(2, 3, 4));

        wide.putSloppy("value", Consistency.LOCAL_QUORUM);
        wide.advancePastGracePeriod();

        wide.failure(Failure.Unavailable.class);
        assertThat(wide.sent).isEmpty();
    }

    @Test
    void localQuorumStoresLocalHintsForOtherRegion() {
        ShardTestBench wide = twoRegions();
        wide.dead.addAll(Layouts.nodes(2, 3, 6));

        wide.putSloppy("value", Consistency.LOCAL_QUORUM);

        assertThat(wide.lastTo(FOURTH, Hint.class).target()).isEqualTo(SECOND);
        assertThat(wide.sentTo(Layouts.node(8), Hint.class)).isEmpty();
        wide.keep(FOURTH);
        assertThat(wide.result(Written.class).hintedAcks()).isEqualTo(1);
        assertThat(wide.hints.owners()).containsExactly(THIRD, Layouts.node(6));
    }

    @Test
    void eachQuorumUsesFallbacksPerRegion() {
        ShardTestBench wide = twoRegions();
        wide.dead.addAll(Layouts.nodes(2, 6, 7));
        wide.putSloppy("value", Consistency.EACH_QUORUM);
        wide.acknowledge(THIRD);
        wide.acknowledge(FIFTH);
        wide.keep(FOURTH);
        assertThat(wide.replies).isEmpty();

        wide.keep(Layouts.node(8));

        assertThat(wide.result(Written.class).required()).isEqualTo(4);
    }

    @Test
    void prefersFallbackInSameRegionAndUnusedZone() {
        List<Member> members = List.of(
                new Member(Layouts.node(1), "n1", "host", 7000, "here", "zone-1", 1),
                new Member(Layouts.node(2), "n2", "host", 7000, "here", "zone-2", 1),
                new Member(Layouts.node(3), "n3", "host", 7000, "there", "zone-1", 1),
                new Member(Layouts.node(4), "n4", "host", 7000, "here", "zone-1", 1),
                new Member(Layouts.node(5), "n5", "host", 7000, "here", "zone-2", 1));
        ShardTestBench zones = new ShardTestBench(Layouts.owning(1, members, Layouts.nodes(1, 2)));
        zones.dead.add(SECOND);

        zones.putSloppy("value", Consistency.TWO);
        assertThat(zones.lastTo(FIFTH, Hint.class).target()).isEqualTo(SECOND);
        zones.reject(FIFTH, FULL);
        assertThat(zones.lastTo(FOURTH, Hint.class).target()).isEqualTo(SECOND);
        zones.reject(FOURTH, FULL);
        assertThat(zones.lastTo(THIRD, Hint.class).target()).isEqualTo(SECOND);
    }

    @Test
    void sloppyMultiPutAppliesToEveryEntry() {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);
        bench.submit(new ClientRequest.PutAll(
                1,
                1,
                bench.inFiveSeconds(),
                List.of(
                        new ClientRequest.PutEntry(KEY, TypedValue.string(new byte[1])),
                        new ClientRequest.PutEntry(Key.of("cache", "other"), TypedValue.string(new byte[1]))),
                0,
                Consistency.QUORUM,
                true,
                null,
                List.of()));

        assertThat(bench.sentTo(FOURTH, Hint.class)).hasSize(2);
    }
}

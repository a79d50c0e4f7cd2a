package io.murmur.quorum.write;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Storage.StorageFault;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when a write stores hints, and when a hint counts as an acknowledgement. */
class HintsTest {

    private static final Failure DISK_FULL = new Failure.StorageFailed("disk full", Failure.Effect.NONE);
    private static final Failure OVERLOADED = new Failure.Overloaded("there");

    private final ShardTestBench bench = new ShardTestBench().warmUp();

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintForDeadReplica(Consistency.Named level) {
        bench.dead.add(THIRD);
        bench.put("value", level);
        assertThat(bench.hints.requested).as("before it is done").isEmpty();

        bench.acknowledge(SECOND);

        Written written = bench.result(Written.class);
        assertThat(written.acknowledged()).isEqualTo(2);
        assertThat(bench.hints.owners()).containsExactly(THIRD);
        ShardTestBench.Hinted hinted = bench.hints.requested.get(0);
        assertThat(hinted.key()).isEqualTo(KEY);
        assertThat(hinted.cell())
                .isEqualTo(bench.lastTo(SECOND, PeerRequest.Store.class).cell());
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTS_STORED)).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesNoHintWhenAllReplicasAcknowledge(Consistency.Named level) {
        bench.put("value", level);
        bench.acknowledge(SECOND);

        bench.advance(Duration.ofMillis(900));
        bench.acknowledge(THIRD);
        bench.advance(Duration.ofSeconds(1));

        assertThat(bench.hints.requested).isEmpty();
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintForSlowReplicaAtDeadline(Consistency.Named level) {
        bench.put("value", level);
        bench.acknowledge(SECOND);

        bench.advance(Duration.ofMillis(999));
        assertThat(bench.hints.requested).isEmpty();
        bench.advance(Duration.ofMillis(1));

        assertThat(bench.hints.owners()).containsExactly(THIRD);
        bench.acknowledge(THIRD);
        bench.advance(Duration.ofSeconds(2));
        assertThat(bench.hints.owners()).as("once").containsExactly(THIRD);
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesOutstandingHintsAtShutdown(Consistency.Named level) {
        for (int i = 0; i < 3; i++) {
            bench.put("value " + i, level);
            bench.acknowledge(SECOND);
        }
        bench.acknowledge(THIRD);

        bench.shard.hintLateReplicas();

        assertThat(bench.hints.valuesFor(THIRD)).containsExactly("value 0", "value 1");
        assertThat(bench.hints.requested).hasSize(2);
        assertThat(bench.calls.size()).isZero();
        bench.advance(Duration.ofSeconds(2));
        assertThat(bench.hints.requested).as("once").hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void lateAcknowledgementsShareOneTimer(Consistency.Named level) {
        for (int i = 0; i < 10; i++) {
            bench.put("value " + i, level);
            bench.acknowledge(SECOND);
            bench.advance(Duration.ofMillis(50));
        }
        assertThat(bench.pendingTimers()).isEqualTo(1);

        bench.advance(Duration.ofMillis(600));

        assertThat(bench.hints.valuesFor(THIRD))
                .as("of the first 150 ms")
                .containsExactly("value 0", "value 1", "value 2");
        bench.advance(Duration.ofSeconds(1));
        assertThat(bench.hints.requested).hasSize(10);
        assertThat(bench.pendingTimers()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintImmediatelyOnLateRejection(Consistency.Named level) {
        bench.put("value", level);
        bench.acknowledge(SECOND);

        bench.reject(THIRD, OVERLOADED);

        assertThat(bench.hints.owners()).containsExactly(THIRD);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintForEarlyRejectionOnCompletion(Consistency.Named level) {
        bench.put("value", level);
        bench.reject(THIRD, new Failure.StorageFailed("full", Effect.UNKNOWN));
        assertThat(bench.hints.requested).isEmpty();

        bench.acknowledge(SECOND);

        assertThat(bench.hints.owners()).containsExactly(THIRD);
    }

    @Test
    void storesNoHintForReplicaWithNewerCell() {
        bench.put("value", Consistency.TWO);
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));
        bench.acknowledge(THIRD);

        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.replies).hasSize(1);
        assertThat(bench.hints.requested).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesNoHintAfterClockDriftRejection(Consistency.Named level) {
        bench.put("value", level);
        bench.reject(THIRD, new Failure.ClockDrift(7, Effect.NONE));
        bench.acknowledge(SECOND);

        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.hints.requested).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void unsentWriteStoresNoHint(Consistency.Named level) {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);

        bench.put("value", level);
        bench.advancePastGracePeriod();

        bench.failure(Failure.Unavailable.class);
        bench.advance(Duration.ofSeconds(2));
        assertThat(bench.hints.requested).isEmpty();
    }

    @Test
    void timedOutWriteStoresHints() {
        bench.storage.isSlow = true;
        bench.dead.add(THIRD);
        bench.put("value", Consistency.TWO);

        bench.advance(Duration.ofSeconds(1));

        bench.failure(Failure.Timeout.class);
        assertThat(bench.hints.owners()).as("not this node itself").containsExactly(SECOND, THIRD);
        bench.storage.catchUp();
        bench.acknowledge(SECOND);
        assertThat(bench.hints.requested).hasSize(2);
    }

    @Test
    void failedWriteStillAwaitsLateAcks() {
        bench.put("value", Consistency.THREE);
        bench.reject(SECOND, DISK_FULL);
        bench.failure(Failure.StorageFailed.class);
        assertThat(bench.hints.owners()).containsExactly(SECOND);

        bench.acknowledge(THIRD);
        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.hints.owners()).containsExactly(SECOND);
    }

    @Test
    void hintsOnlyCellOfLastRound() {
        bench.dead.add(THIRD);
        bench.put("value", Consistency.TWO);
        Write first = bench.lastTo(SECOND, Write.class);
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));
        bench.acknowledge(SECOND);

        bench.advance(Duration.ofSeconds(2));

        Write last = bench.lastTo(SECOND, Write.class);
        assertThat(last.cell()).isNotEqualTo(first.cell());
        assertThat(bench.hints.requested).hasSize(1);
        assertThat(bench.hints.requested.get(0).cell()).isEqualTo(last.cell());
        assertThat(bench.hints.requested.get(0).cell().version())
                .isEqualTo(bench.result(Written.class).version());
    }

    @Test
    void ackOfPreviousRoundDoesNotPreventHint() {
        bench.put("value", Consistency.TWO);
        long firstRound = bench.lastTo(THIRD, Write.class).id();
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));
        bench.advance(Duration.ofMillis(40));
        bench.acknowledge(SECOND);

        bench.receive(THIRD, new PeerReply.WriteReply(firstRound, 1, null));
        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.hints.owners()).containsExactly(THIRD);
        assertThat(bench.hints.requested.get(0).cell().version())
                .isEqualTo(bench.result(Written.class).version());
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void reroutedWriteHintsNewReplicas(Consistency.Named level) {
        ShardTestBench wide =
                new ShardTestBench(Layouts.owning(1, Layouts.members(4), Layouts.nodes(1, 2, 3))).warmUp();
        wide.put("value", level);
        wide.adoptAndWait(Layouts.owning(2, Layouts.members(4), Layouts.nodes(1, 2, 4)));
        wide.promiseIfAsked(SECOND);
        wide.acknowledge(SECOND);

        wide.advance(Duration.ofSeconds(2));

        assertThat(wide.hints.owners()).containsExactly(Layouts.node(4));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void ringChangeAfterCompletionKeepsHintTarget(Consistency.Named level) {
        ShardTestBench wide =
                new ShardTestBench(Layouts.owning(1, Layouts.members(4), Layouts.nodes(1, 2, 3))).warmUp();
        wide.put("value", level);
        wide.acknowledge(SECOND);
        wide.adopt(Layouts.owning(2, Layouts.members(4), Layouts.nodes(1, 2, 4)));

        wide.advance(Duration.ofSeconds(2));

        assertThat(wide.hints.owners()).containsExactly(THIRD);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintsEarlyWhenTooManyAcksAreOutstanding(Consistency.Named level) {
        ShardTestBench narrow = new ShardTestBench(
                        Layouts.ring(3), s -> ShardTestBench.withBounds(s, s.limits(), 2, s.maxReplyBytes()))
                .warmUp();
        for (int i = 0; i < 3; i++) {
            narrow.put("value " + i, level);
            narrow.acknowledge(SECOND);
        }

        assertThat(narrow.replies).hasSize(3);
        assertThat(narrow.hints.valuesFor(THIRD)).containsExactly("value 0");
    }

    @Test
    void strictLevelsDoNotCountHints() {
        bench.dead.add(THIRD);
        bench.put("value", Consistency.TWO);
        bench.reject(SECOND, DISK_FULL);

        bench.failure(Failure.StorageFailed.class);
        assertThat(bench.hints.owners()).containsExactly(SECOND, THIRD);
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTED_ACKS)).isZero();
    }

    @Test
    void countsRejectedHints() {
        bench.hints.isFull = true;
        bench.dead.add(THIRD);
        bench.put("value", Consistency.ONE);

        assertThat(bench.hints.owners()).containsExactly(THIRD);
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTS_REJECTED)).isEqualTo(1);
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTS_STORED)).isZero();
    }

    /** A hint would deliver the cell without its condition. */
    @Test
    void failedProposalStoresNoHint() {
        bench.dead.add(THIRD);
        bench.put("value", Consistency.QUORUM);

        bench.reject(SECOND, DISK_FULL);
        bench.advance(Duration.ofSeconds(2));

        bench.failure(Failure.StorageFailed.class);
        assertThat(bench.hints.requested).isEmpty();
    }

    // Level ANY.

    private static ShardTestBench withoutLiveOwners() {
        ShardTestBench bench = new ShardTestBench(Layouts.owning(1, Layouts.members(4), Layouts.nodes(2, 3, 4)));
        bench.dead.addAll(Layouts.nodes(2, 3, 4));
        return bench;
    }

    @Test
    void levelAnySucceedsWithOneDurableHint() {
        ShardTestBench isolated = withoutLiveOwners();
        isolated.hints.isSlow = true;

        isolated.put("value", Consistency.ANY);

        assertThat(isolated.hints.owners()).containsExactlyElementsOf(Layouts.nodes(2, 3, 4));
        assertThat(isolated.replies).as("asked for, and not durable yet").isEmpty();
        isolated.hints.catchUp();
        Written written = isolated.result(Written.class);
        assertThat(written.acknowledged()).isEqualTo(1);
        assertThat(written.required()).isEqualTo(1);
        assertThat(written.version())
                .isEqualTo(isolated.hints.requested.get(0).cell().version());
        assertThat(isolated.sent).isEmpty();
        isolated.advance(Duration.ofSeconds(2));
        assertThat(isolated.hints.requested).as("one hint per replica").hasSize(3);
        assertThat(isolated.pendingTimers()).isZero();
    }

    @Test
    void levelAnyFailsWithoutReplicaOrHint() {
        ShardTestBench isolated = withoutLiveOwners();
        isolated.hints.isFull = true;

        isolated.put("value", Consistency.ANY);

        assertThat(isolated.failure(Failure.Timeout.class)).isEqualTo(new Failure.Timeout(0, 1, Effect.UNKNOWN));
        assertThat(isolated.shard.statistics().get(QuorumCounter.HINTS_REJECTED))
                .isEqualTo(3);
    }

    @Test
    void levelAnySucceedsWithOneAck() {
        bench.put("value", Consistency.ANY);

        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(1);
        assertThat(bench.hints.requested).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTED_ACKS)).isZero();
    }

    @Test
    void levelAnyStoresHintAfterHalfOfTimeout() {
        bench.storage.isSlow = true;
        bench.put("value", Consistency.ANY);
        bench.advance(Duration.ofMillis(499));
        assertThat(bench.replies).isEmpty();

        bench.advance(Duration.ofMillis(1));

        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(1);
        assertThat(bench.hints.owners()).containsExactly(SECOND);
        bench.advance(Duration.ofSeconds(1));
        assertThat(bench.hints.owners()).containsExactly(SECOND, THIRD);
        assertThat(bench.shard.statistics().get(QuorumCounter.HINTED_ACKS)).isEqualTo(1);
    }

    @Test
    void levelAnyStoresHintForRejectingReplica() {
        bench.storage.fault = StorageFault.DISK_FULL;
        bench.put("value", Consistency.ANY);
        assertThat(bench.hints.requested)
                .as("a local storage failure gets no hint")
                .isEmpty();

        bench.reject(SECOND, OVERLOADED);

        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(1);
        assertThat(bench.hints.owners()).containsExactly(SECOND).doesNotContain(SELF);
    }

    @Test
    void levelAnyIgnoresHintOfSupersededRound() {
        ShardTestBench isolated = new ShardTestBench(Layouts.owning(1, Layouts.members(4), Layouts.nodes(2, 3, 4)));
        NodeId fourth = Layouts.node(4);
        isolated.dead.add(fourth);
        isolated.hints.isSlow = true;
        isolated.put("value", Consistency.ANY);
        isolated.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));
        isolated.advance(Duration.ofMillis(40));
        assertThat(isolated.sentTo(SECOND, Write.class)).hasSize(2);
        assertThat(isolated.hints.owners()).isEqualTo(List.of(fourth, fourth));

        isolated.hints.requested.get(0).callback().accept(true);
        assertThat(isolated.replies).isEmpty();
        isolated.hints.requested.get(1).callback().accept(true);

        assertThat(isolated.result(Written.class).version())
                .isEqualTo(isolated.hints.requested.get(1).cell().version());
    }
}

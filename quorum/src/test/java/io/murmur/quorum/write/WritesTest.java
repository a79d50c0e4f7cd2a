package io.murmur.quorum.write;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Storage.StorageFault;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the coordinator's side of writes. */
class WritesTest {

    private final ShardTestBench bench = new ShardTestBench().warmUp();

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void sendsToAllReplicasAndCompletesAtQuorum(Consistency.Named level) {
        bench.storage.isSlow = true;

        bench.put("value", level);

        assertThat(bench.sentTo(SECOND, PeerRequest.Store.class)).hasSize(1);
        assertThat(bench.sentTo(THIRD, PeerRequest.Store.class))
                .isEqualTo(bench.sentTo(SECOND, PeerRequest.Store.class));
        bench.acknowledge(THIRD);
        assertThat(bench.replies)
                .as("one of two, and the local write is not durable")
                .isEmpty();
        bench.storage.catchUp();
        Written written = bench.result(Written.class);
        assertThat(written.acknowledged()).isEqualTo(2);
        assertThat(written.required()).isEqualTo(2);
        assertThat(written.version())
                .isEqualTo(bench.lastTo(SECOND, PeerRequest.Store.class).cell().version());
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"THREE", "ALL"})
    void levelAllNeedsEveryReplica(Consistency.Named level) {
        bench.put("value", level);
        bench.acknowledge(SECOND);
        assertThat(bench.replies).isEmpty();

        bench.acknowledge(THIRD);

        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void duplicateAckCountsOnce(Consistency.Named level) {
        bench.storage.isSlow = true;
        bench.put("value", level);

        bench.acknowledge(SECOND);
        bench.acknowledge(SECOND);

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void ignoresUnrelatedReplies() {
        bench.storage.isSlow = true;
        bench.put("value", Consistency.ONE);
        long id = bench.lastTo(SECOND, Write.class).id();

        bench.receive(Layouts.node(9), new PeerReply.WriteReply(id, 1, null));
        bench.receive(SECOND, new PeerReply.WriteReply(id + 256, 1, null));
        bench.receive(SECOND, new PeerReply.WriteReply(id ^ 1, 1, null));
        bench.receive(SECOND, new PeerReply.ReadReply(id, 1, null));

        assertThat(bench.replies).isEmpty();
        assertThat(id & 0xFF).as("so that replies find the shard").isEqualTo(ShardTestBench.SHARD);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void lateAckDoesNotCompleteWriteTwice(Consistency.Named level) {
        bench.put("value", level);
        bench.acknowledge(SECOND);

        bench.acknowledge(THIRD);
        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.replies).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void unavailableWithTooFewLiveReplicas(Consistency.Named level) {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);

        bench.put("value", level);
        bench.advancePastGracePeriod();

        Failure.Unavailable failure = bench.failure(Failure.Unavailable.class);
        assertThat(failure).isEqualTo(new Failure.Unavailable(1, 2));
        assertThat(failure.effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.writes).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void timesOutWithUnknownEffect(Consistency.Named level) {
        bench.put("value", level);
        bench.advance(Duration.ofMillis(999));
        assertThat(bench.replies).isEmpty();

        bench.advance(Duration.ofMillis(1));

        assertThat(bench.failure(Failure.Timeout.class)).isEqualTo(new Failure.Timeout(1, 2, Effect.UNKNOWN));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void honoursCallerDeadline(Consistency.Named level) {
        bench.submit(new ClientRequest.Put(
                1, 1, bench.inFiveSeconds() - 4_900_000_000L, KEY, TypedValue.string(new byte[1]), 0, level));

        bench.advance(Duration.ofMillis(100));

        assertThat(bench.failure(Failure.Timeout.class).acknowledged()).isEqualTo(1);
    }

    /** The Redis client may have retried through another node, and then written a newer value. */
    @Test
    void doesNotRestampAfterStall() {
        bench.storage.isSlow = true;
        bench.put("value", Consistency.TWO);
        bench.freeze(Duration.ofSeconds(15));

        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 1, THIRD));
        bench.supersede(THIRD, ShardTestBench.version(WALL_MILLIS + 1, THIRD));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
        bench.advance(Duration.ZERO);
        assertThat(bench.replies).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void expiredWriteSendsNothing(Consistency.Named level) {
        bench.submit(new ClientRequest.Put(
                1, 1, bench.inFiveSeconds() - 5_000_000_000L, KEY, TypedValue.string(new byte[1]), 0, level));

        assertThat(bench.failure(Failure.Timeout.class)).isEqualTo(Failure.Timeout.notStarted(2));
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.writes).isZero();
    }

    /** Invariants 2 and 6: a write that starts after another was acknowledged wins, regardless of clock skew. */
    @Test
    void restampsSupersededWriteAndCountsOnlyLastRound() {
        Version greater = ShardTestBench.version(WALL_MILLIS + 300, SECOND);
        bench.storage.held.put(KEY, ShardTestBench.live(WALL_MILLIS + 300, "former"));
        bench.put("value", Consistency.TWO);
        long firstRound = bench.lastTo(SECOND, Write.class).id();

        bench.supersede(SECOND, greater);

        Write again = bench.lastTo(SECOND, Write.class);
        assertThat(again.id()).isNotEqualTo(firstRound);
        assertThat(again.cell().version().isAfter(greater)).isTrue();
        assertThat(bench.sentTo(THIRD, Write.class)).hasSize(2);
        bench.receive(SECOND, new PeerReply.WriteReply(firstRound, 1, null));
        bench.receive(THIRD, new PeerReply.WriteReply(firstRound, 1, null));
        assertThat(bench.replies).as("acks of the previous round do not count").isEmpty();
        bench.acknowledge(THIRD);
        assertThat(bench.result(Written.class).version()).isEqualTo(again.cell().version());
        assertThat(bench.shard.statistics().get(QuorumCounter.RESTAMPS)).isEqualTo(1);
    }

    /** The first version's root may have been renamed, and two keys must never share their pages. */
    @Test
    void restampedRootIsAnotherCollection() {
        Version version = ShardTestBench.version(WALL_MILLIS, THIRD);
        TypedValue first = sentRoot(version);

        assertThat(sentRoot(version.later(300))).isNotEqualTo(first);
        assertThat(sentRoot(version)).as("a retry").isEqualTo(first);
    }

    private static TypedValue sentRoot(Version version) {
        ShardTestBench bench = new ShardTestBench();
        TypedValue root = new TypedValue(TypedValue.Kind.STREAM, new byte[10_000]);
        bench.submit(new ClientRequest.BulkPut(
                1,
                1,
                bench.inFiveSeconds(),
                List.of(new ClientRequest.BulkEntry(KEY, root, Cell.NEVER)),
                Consistency.TWO,
                new IdempotencyKey(version, bench.nanos(), false, 7)));
        bench.advance(Duration.ZERO);
        return ((Cell.Live) bench.lastTo(SECOND, Write.class).cell()).value();
    }

    @Test
    void otherReplicasCanCompletePartlySupersededWrite() {
        bench.put("value", Consistency.TWO);

        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));

        assertThat(bench.replies).isEmpty();
        bench.acknowledge(THIRD);
        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(2);
    }

    @Test
    void restampsPartlySupersededWriteAfterShortDelay() {
        bench.put("value", Consistency.TWO);
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));

        bench.advance(Duration.ofMillis(40));

        assertThat(bench.sentTo(THIRD, Write.class)).hasSize(2);
    }

    @Test
    void failsWithClockDriftWhenNewerVersionIsTooFarAhead() {
        bench.put("value", Consistency.THREE);

        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 501, SECOND));

        assertThat(bench.failure(Failure.ClockDrift.class)).isEqualTo(new Failure.ClockDrift(1, Effect.UNKNOWN));
        assertThat(bench.sentTo(SECOND, Write.class)).as("the first round").hasSize(1);
        assertThat(bench.storage.writes).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"THREE", "ALL"})
    void reportsStorageFailureImmediately(Consistency.Named level) {
        bench.put("value", level);

        bench.receive(
                SECOND,
                new PeerReply.Refused(
                        bench.lastTo(SECOND, PeerRequest.Store.class).id(),
                        1,
                        new Failure.StorageFailed("disk full", Effect.NONE)));

        assertThat(bench.failure(Failure.StorageFailed.class))
                .isEqualTo(new Failure.StorageFailed("disk full", Effect.UNKNOWN));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void localStorageFailureCountsAsOneFailedReplica(Consistency.Named level) {
        bench.storage.fault = StorageFault.DISK_FULL;
        bench.put("value", level);
        bench.acknowledge(SECOND);
        assertThat(bench.replies).isEmpty();

        bench.acknowledge(THIRD);

        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(2);
    }

    @Test
    void resendsWriteOnlyToOverloadedReplicas() {
        bench.put("value", Consistency.THREE);
        bench.acknowledge(SECOND);
        bench.reject(THIRD, new Failure.Overloaded("there"));
        assertThat(bench.replies).isEmpty();
        bench.sent.clear();

        bench.advance(Duration.ofMillis(5));
        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsExactly(THIRD);
        bench.acknowledge(THIRD);

        assertThat(bench.result()).isInstanceOf(ClientReply.Written.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"THREE", "ALL"})
    void writeThatStaysOverloadedTimesOutWithUnknownEffect(Consistency.Named level) {
        bench.storage.fault = StorageFault.OVERLOADED;

        bench.put("value", level);
        bench.advance(Duration.ofSeconds(5));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void reroutesAfterRingChange(Consistency.Named level) {
        bench.dead.add(THIRD);
        bench.put("value", level);
        PeerRequest.Store first = bench.lastTo(SECOND, PeerRequest.Store.class);
        bench.moveRing(bench.ring);

        bench.receive(SECOND, new PeerReply.Refused(first.id(), 2, new Failure.StaleRing(2, Effect.NONE)));

        bench.promiseIfAsked(SECOND);
        PeerRequest.Store again = bench.lastTo(SECOND, PeerRequest.Store.class);
        assertThat(again.epoch()).isEqualTo(first.epoch() + 1);
        bench.acknowledge(SECOND);
        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(2);
    }

    @Test
    void failsAtDeadlineIfNewerRingNeverArrives() {
        bench.dead.add(THIRD);
        bench.put("value", Consistency.TWO);

        bench.rejectAsStale(SECOND, 7);

        assertThat(bench.askedForRing).containsExactly(SECOND);
        bench.advance(Duration.ofMillis(999));
        assertThat(bench.replies).isEmpty();
        bench.advance(Duration.ofMillis(1));
        assertThat(bench.failure(Failure.StaleRing.class)).isEqualTo(new Failure.StaleRing(7, Effect.UNKNOWN));
    }

    @Test
    void deleteWritesTombstone() {
        bench.submit(new ClientRequest.Delete(1, 1, bench.inFiveSeconds(), KEY, Consistency.ONE));

        assertThat(bench.lastTo(SECOND, Write.class).cell()).isInstanceOf(Cell.Tombstone.class);
        assertThat(bench.storage.held.get(KEY)).isInstanceOf(Cell.Tombstone.class);
        assertThat(bench.result(Written.class).version().node()).isEqualTo(SELF);
    }

    @Test
    void restampPreservesExpiry() {
        bench.submit(new ClientRequest.Put(
                1, 1, bench.inFiveSeconds(), KEY, TypedValue.string(new byte[1]), 60_000, Consistency.THREE));
        bench.advance(Duration.ofMillis(10));

        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 300, SECOND));

        Cell.Live again = (Cell.Live) bench.lastTo(SECOND, Write.class).cell();
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(2);
        assertThat(again.expiresAtMillis()).isEqualTo(WALL_MILLIS + 60_000);
    }

    @Test
    void versionsIncreaseWithoutClockProgress() {
        bench.put("one", Consistency.ONE);
        bench.put("two", Consistency.ONE);

        assertThat(bench.sentTo(SECOND, Write.class))
                .extracting(write -> write.cell().version().timestamp())
                .isSorted()
                .doesNotHaveDuplicates();
    }

    @Test
    void staleRingRejectionReroutesAlongsideAnotherWrite() {
        bench.put("value", Consistency.THREE);
        Write first = bench.lastTo(SECOND, Write.class);
        bench.moveRing(bench.ring);
        bench.storage.isSlow = true;
        bench.put("of another call", Consistency.TWO);
        bench.replies.clear();

        bench.receive(SECOND, new PeerReply.Refused(first.id(), 2, new Failure.StaleRing(2, Effect.NONE)));

        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(3);
        assertThat(bench.lastTo(SECOND, Write.class).epoch()).isEqualTo(2);
    }

    @Test
    void staleRingTakesPrecedenceOverOtherRejections() {
        bench.storage.isSlow = true;
        bench.put("value", Consistency.TWO);
        bench.rejectAsStale(SECOND, 7);

        bench.reject(THIRD, new Failure.StorageFailed("disk full", Failure.Effect.NONE));
        assertThat(bench.replies).as("the ring may yet come").isEmpty();
        bench.advance(Duration.ofSeconds(1));

        assertThat(bench.failure(Failure.StaleRing.class)).isEqualTo(new Failure.StaleRing(7, Effect.UNKNOWN));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void rerouteToTooFewReplicasHasUnknownEffect(Consistency.Named level) {
        bench.dead.add(THIRD);
        bench.put("value", level);
        bench.moveRing(bench.ring);
        bench.dead.add(SECOND);

        bench.reject(SECOND, new Failure.StaleRing(2, Effect.NONE));
        // A proposal waits until its deadline for a replica that knows the outcome.
        bench.advance(Duration.ofMillis(level.equals(Consistency.QUORUM) ? 1000 : 500));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.pendingTimers()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void skipsDeadReplica(Consistency.Named level) {
        bench.dead.add(THIRD);

        bench.put("value", level);

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsOnly(SECOND);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void reportsClockDriftRejectionOfReplicas(Consistency.Named level) {
        bench.put("value", level);

        bench.reject(SECOND, new Failure.ClockDrift(40, Effect.NONE));
        bench.reject(THIRD, new Failure.ClockDrift(41, Effect.NONE));

        assertThat(bench.failure(Failure.ClockDrift.class)).isEqualTo(new Failure.ClockDrift(41, Effect.UNKNOWN));
    }

    @Test
    void restampsWriteSupersededByLocalReplica() {
        Version greater = ShardTestBench.version(WALL_MILLIS + 300, SECOND);
        bench.storage.held.put(KEY, ShardTestBench.live(WALL_MILLIS + 300, "former"));

        bench.put("value", Consistency.THREE);

        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(2);
        assertThat(bench.lastTo(SECOND, Write.class).cell().version().isAfter(greater))
                .isTrue();
        assertThat(bench.storage.held.get(KEY))
                .isEqualTo(bench.lastTo(SECOND, Write.class).cell());
    }

    @Test
    void timesOutWhenSupersededInEveryRound() {
        bench.put("value", Consistency.THREE);
        for (int round = 0; round < 1_000 && bench.replies.isEmpty(); round++) {
            Version written = bench.lastTo(SECOND, Write.class).cell().version();
            bench.supersede(SECOND, new Version(written.timestamp() + 1, SECOND));
        }

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(16);
    }

    @Test
    void restampKeepsDeadline() {
        bench.put("value", Consistency.THREE);
        bench.advance(Duration.ofMillis(600));
        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 700, SECOND));
        bench.acknowledge(THIRD);

        bench.advance(Duration.ofMillis(400));

        assertThat(bench.failure(Failure.Timeout.class)).isEqualTo(new Failure.Timeout(2, 3, Effect.UNKNOWN));
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void localQuorumWritesToAllRegionsButAwaitsOnlyLocal() {
        ShardTestBench wide = new ShardTestBench(Layouts.ring(3, 3));
        wide.put("value", Consistency.LOCAL_QUORUM);
        assertThat(wide.sent).as("all remote replicas").hasSize(5);

        for (int far = 4; far <= 6; far++) {
            wide.acknowledge(Layouts.node(far));
        }

        assertThat(wide.replies).isEmpty();
        wide.acknowledge(SECOND);
        assertThat(wide.result(Written.class).acknowledged()).isEqualTo(2);
    }

    @Test
    void eachQuorumNeedsMajorityInEveryRegion() {
        ShardTestBench wide = new ShardTestBench(Layouts.ring(3, 3));
        wide.put("value", Consistency.EACH_QUORUM);
        wide.acknowledge(SECOND);
        wide.acknowledge(THIRD);
        wide.acknowledge(Layouts.node(4));
        assertThat(wide.replies).isEmpty();

        wide.acknowledge(Layouts.node(5));

        assertThat(wide.result(Written.class).required()).isEqualTo(4);
    }
}

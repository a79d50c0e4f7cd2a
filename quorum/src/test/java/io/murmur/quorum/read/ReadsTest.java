package io.murmur.quorum.read;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Storage.StorageFault;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the coordinator's side of reads whose replicas agree or fail. */
class ReadsTest {

    /** The replicas of the remote region in a ring with two regions of three nodes. */
    private static final Set<NodeId> REMOTE_REGION = Set.of(Layouts.node(4), Layouts.node(5), Layouts.node(6));

    private final ShardTestBench bench = new ShardTestBench();

    @Test
    void readsCellFromNearestReplicaAndDigestsFromOthers() {
        Cell.Live cell = live(WALL_MILLIS, "value");
        bench.storage.held.put(KEY, cell);

        bench.get(Consistency.QUORUM);

        assertThat(bench.storage.reads).isEqualTo(1);
        assertThat(bench.sent).hasSize(1);
        assertThat(bench.replies).isEmpty();
        assertThat(bench.lastTo(SECOND, ReadDigest.class).key()).isEqualTo(KEY);
        bench.respond(SECOND, cell);
        assertThat(bench.result()).isEqualTo(new Value(cell, cell.version(), 2));
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @Test
    void readAtOneUsesOnlyLocalReplica() {
        bench.storage.held.put(KEY, live(WALL_MILLIS, "value"));

        bench.get(Consistency.ONE);

        assertThat(bench.value()).isEqualTo("value");
        assertThat(bench.sent).isEmpty();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void readAtOneIsServedFromMemory() {
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, live(WALL_MILLIS, "value"));

        bench.get(Consistency.ONE);

        assertThat(bench.value()).isEqualTo("value");
        assertThat(bench.storage.reads).isZero();
        assertThat(bench.sent).isEmpty();
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.shard.statistics().get(QuorumCounter.READS)).isEqualTo(1);
    }

    @Test
    void inMemoryCellCountsAsOneReplica() {
        Cell.Live cell = live(WALL_MILLIS, "value");
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, cell);

        bench.get(Consistency.ALL);
        bench.respond(SECOND, cell);

        assertThat(bench.replies).isEmpty();
        bench.respond(THIRD, cell);
        assertThat(bench.result()).isEqualTo(new Value(cell, cell.version(), 3));
    }

    @Test
    void inMemoryValueExpires() {
        Cell.Live cell = new Cell.Live(
                ShardTestBench.version(WALL_MILLIS, THIRD),
                WALL_MILLIS + 10,
                TypedValue.string(ShardTestBench.bytes("value")));
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, cell);

        bench.advance(Duration.ofMillis(10));
        bench.get(Consistency.ONE);

        assertThat(bench.result()).isEqualTo(new Value(null, cell.version(), 1));
    }

    @Test
    void absentKeyIsNotDigestMismatch() {
        bench.get(Consistency.ALL);
        bench.respond(SECOND, null);
        bench.respond(THIRD, null);

        assertThat(bench.result()).isEqualTo(new Value(null, null, 3));
        assertThat(bench.shard.statistics().get(QuorumCounter.DIGEST_MISMATCHES))
                .isZero();
    }

    @Test
    void deletedKeyReturnsTombstoneVersion() {
        Cell.Tombstone tombstone = new Cell.Tombstone(ShardTestBench.version(WALL_MILLIS, THIRD));
        bench.storage.held.put(KEY, tombstone);

        bench.get(Consistency.ONE);

        assertThat(bench.result()).isEqualTo(new Value(null, tombstone.version(), 1));
    }

    @Test
    void valueIsVisibleUntilExpiry() {
        Cell.Live cell = new Cell.Live(
                ShardTestBench.version(WALL_MILLIS, THIRD),
                WALL_MILLIS + 10,
                TypedValue.string(ShardTestBench.bytes("value")));
        bench.storage.held.put(KEY, cell);

        bench.advance(Duration.ofMillis(9));
        bench.get(Consistency.ONE);
        assertThat(bench.value()).isEqualTo("value");
        bench.replies.clear();
        bench.advance(Duration.ofMillis(1));
        bench.get(Consistency.ONE);

        assertThat(bench.result()).isEqualTo(new Value(null, cell.version(), 1));
    }

    @Test
    void duplicateReplyCountsOnce() {
        bench.get(Consistency.ALL);

        bench.respond(SECOND, null);
        bench.respond(SECOND, null);

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void ignoresUnrelatedReplies() {
        bench.get(Consistency.QUORUM);
        long id = bench.lastTo(SECOND, ReadDigest.class).id();

        bench.receive(Layouts.node(9), new PeerReply.DigestReply(id, 1, null));
        bench.receive(SECOND, new PeerReply.DigestReply(id + 256, 1, null));
        bench.receive(SECOND, new PeerReply.DigestReply(id ^ 1, 1, null));
        bench.receive(SECOND, new PeerReply.WriteReply(id, 1, null));

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void ignoresLateReplies() {
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, null);

        bench.respond(SECOND, live(WALL_MILLIS, "late"));
        bench.advance(Duration.ofSeconds(2));

        assertThat(bench.replies).hasSize(1);
        assertThat(bench.sentTo(SECOND, PeerRequest.class)).hasSize(1);
    }

    @Test
    void ignoresReplyToPreviousRead() {
        bench.get(Consistency.QUORUM);
        ReadDigest previous = bench.lastTo(SECOND, ReadDigest.class);
        bench.advance(Duration.ofSeconds(1));
        bench.replies.clear();
        bench.get(Consistency.QUORUM);

        bench.respond(SECOND, previous, null);

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void unavailableWithTooFewLiveReplicas() {
        bench.dead.add(THIRD);

        bench.get(Consistency.ALL);
        bench.advancePastGracePeriod();

        assertThat(bench.failure(Failure.Unavailable.class)).isEqualTo(new Failure.Unavailable(2, 3));
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.reads).isZero();
    }

    @Test
    void skipsDeadReplica() {
        bench.dead.add(SECOND);

        bench.get(Consistency.QUORUM);

        assertThat(bench.sentTo(SECOND, PeerRequest.class)).isEmpty();
        assertThat(bench.sentTo(THIRD, ReadDigest.class)).hasSize(1);
    }

    @Test
    void rejectsLevelAboveReplicaCount() {
        bench.get(new Consistency.Count(4));

        assertThat(bench.failure(Failure.BadRequest.class).detail()).contains("needs 4 replicas", "has only 3");
    }

    @Test
    void timesOutWithNoEffect() {
        bench.get(Consistency.ALL);
        bench.respond(THIRD, null);
        bench.advance(Duration.ofMillis(499));
        assertThat(bench.replies).isEmpty();

        bench.advance(Duration.ofMillis(1));

        assertThat(bench.failure(Failure.Timeout.class)).isEqualTo(new Failure.Timeout(2, 3, Effect.NONE));
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @Test
    void honoursAndPropagatesCallerDeadline() {
        long deadlineNanos = bench.nanos() + 7_000_000;
        bench.submit(new ClientRequest.Get(1, 1, deadlineNanos, KEY, Consistency.QUORUM));
        assertThat(bench.lastTo(SECOND, ReadDigest.class).deadlineNanos()).isEqualTo(deadlineNanos);

        bench.advance(Duration.ofMillis(7));

        assertThat(bench.failure(Failure.Timeout.class).acknowledged()).isEqualTo(1);
    }

    @Test
    void expiredReadSendsNothing() {
        bench.submit(new ClientRequest.Get(1, 1, bench.nanos(), KEY, Consistency.QUORUM));

        assertThat(bench.failure(Failure.Timeout.class)).isEqualTo(Failure.Timeout.notStarted(2));
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.reads).isZero();
    }

    @Test
    void replacesRejectingReplicaImmediately() {
        bench.get(Consistency.QUORUM);

        bench.reject(SECOND, new Failure.Overloaded("there"));

        bench.respond(THIRD, bench.lastTo(THIRD, Read.class), null);
        assertThat(bench.result(Value.class).responses()).isEqualTo(2);
    }

    @Test
    void duplicateRejectionCausesOneReplacement() {
        ShardTestBench six = new ShardTestBench(Layouts.ring(3, 3));
        six.get(Consistency.QUORUM);
        NodeId rejecting = six.sent.get(0).to();
        assertThat(six.sent).as("four of six, including the local replica").hasSize(3);

        six.reject(rejecting, new Failure.Overloaded("there"));
        six.reject(rejecting, new Failure.Overloaded("there"));

        assertThat(six.sent).hasSize(4);
    }

    @Test
    void readsFromPeerWhenLocalStorageFails() {
        bench.storage.fault = StorageFault.DAMAGED;
        Cell.Live cell = live(WALL_MILLIS, "value");

        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, bench.lastTo(SECOND, ReadDigest.class), cell);
        bench.respond(THIRD, bench.lastTo(THIRD, Read.class), cell);

        assertThat(bench.value()).isEqualTo("value");
    }

    @Test
    void reportsRejectionWhenNoReplacementIsLeft() {
        bench.storage.fault = StorageFault.DAMAGED;

        bench.get(Consistency.ALL);

        assertThat(bench.failure(Failure.StorageFailed.class))
                .isEqualTo(new Failure.StorageFailed("injected fault", Effect.NONE));
    }

    @Test
    void readsAgainAfterReplicasWereOverloaded() {
        bench.storage.fault = StorageFault.OVERLOADED;
        bench.get(Consistency.QUORUM);
        bench.reject(SECOND, new Failure.Overloaded("there"));

        bench.reject(THIRD, new Failure.Overloaded("there"));
        assertThat(bench.replies).isEmpty();
        bench.storage.fault = null;
        bench.sent.clear();

        bench.advance(Duration.ofMillis(5));
        bench.respond(bench.sent.getFirst().to(), null);

        assertThat(bench.value()).isNull();
    }

    /** The request for the cell fails after the digests have arrived. */
    @Test
    void fetchesCellWhenOnlyDigestsArrived() {
        bench.storage.isSlow = true;
        bench.storage.fault = StorageFault.DAMAGED;
        Cell.Live cell = live(WALL_MILLIS, "value");
        bench.get(new Consistency.Count(2));
        bench.respond(SECOND, cell);
        bench.dead.add(THIRD);

        bench.storage.catchUp();

        bench.respond(THIRD, bench.lastTo(THIRD, Read.class), cell);
        assertThat(bench.value()).isEqualTo("value");
    }

    @Test
    void reroutesAfterRingChange() {
        bench.dead.add(THIRD);
        bench.get(Consistency.QUORUM);
        ReadDigest first = bench.lastTo(SECOND, ReadDigest.class);
        bench.moveRing(bench.ring);

        bench.reject(SECOND, new Failure.StaleRing(2, Effect.NONE));

        ReadDigest again = bench.lastTo(SECOND, ReadDigest.class);
        assertThat(again.epoch()).isEqualTo(first.epoch() + 1);
        assertThat(again.id()).isNotEqualTo(first.id());
        bench.respond(SECOND, again, null);
        assertThat(bench.result(Value.class).responses()).isEqualTo(2);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void failsAtDeadlineIfNewerRingNeverArrives() {
        bench.dead.add(THIRD);
        bench.get(Consistency.QUORUM);

        bench.rejectAsStale(SECOND, 7);

        assertThat(bench.askedForRing).containsExactly(SECOND);
        bench.advance(Duration.ofMillis(499));
        assertThat(bench.replies).isEmpty();
        bench.advance(Duration.ofMillis(1));
        assertThat(bench.failure(Failure.StaleRing.class)).isEqualTo(new Failure.StaleRing(7, Effect.NONE));
    }

    /** The request was duplicated, and the replica served the second copy. */
    @Test
    void cellReplyAfterRejectionCounts() {
        ShardTestBench outside = new ShardTestBench(Layouts.withoutOwnersInFirstRegion());
        outside.get(Consistency.ONE);
        ShardTestBench.Sent read = outside.sent.get(outside.sent.size() - 1);
        outside.reject(read.to(), new Failure.Overloaded("there"));

        outside.respond(read.to(), (Read) read.message(), null);

        assertThat(outside.result(Value.class).responses()).isEqualTo(1);
    }

    @Test
    void digestReplyAfterRejectionCounts() {
        bench.get(Consistency.QUORUM);
        bench.reject(SECOND, new Failure.Overloaded("there"));

        bench.respond(SECOND, bench.lastTo(SECOND, ReadDigest.class), null);

        assertThat(bench.result(Value.class).responses()).isEqualTo(2);
    }

    @Test
    void staleRingTakesPrecedenceOverOtherRejections() {
        bench.get(Consistency.QUORUM);
        bench.rejectAsStale(SECOND, 7);

        bench.reject(THIRD, new Failure.Overloaded("there"));
        bench.advance(Duration.ofMillis(500));

        assertThat(bench.failure(Failure.StaleRing.class).epoch()).isEqualTo(7);
    }

    /** The nearest unused replica is in the local region, which already has its quorum. */
    @Test
    void eachQuorumReplacesReplicaWithinItsRegion() {
        ShardTestBench wide = new ShardTestBench(Layouts.ring(3, 3));
        wide.get(Consistency.EACH_QUORUM);
        NodeId rejecting = wide.sent.stream()
                .map(ShardTestBench.Sent::to)
                .filter(REMOTE_REGION::contains)
                .findFirst()
                .orElseThrow();

        wide.reject(rejecting, new Failure.Overloaded("there"));

        ShardTestBench.Sent last = wide.sent.get(wide.sent.size() - 1);
        assertThat(last.message()).isInstanceOf(Read.class);
        assertThat(REMOTE_REGION).contains(last.to());
        assertThat(last.to()).isNotEqualTo(rejecting);
    }

    /** The remaining replicas are in the other region and cannot count. */
    @Test
    void localLevelNeverContactsOtherRegion() {
        ShardTestBench wide = new ShardTestBench(Layouts.ring(2, 3));
        wide.get(Consistency.LOCAL_QUORUM);

        wide.reject(SECOND, new Failure.StorageFailed("there", Failure.Effect.NONE));

        assertThat(wide.failure(Failure.StorageFailed.class).detail()).isEqualTo("there");
        assertThat(wide.sent).extracting(ShardTestBench.Sent::to).containsOnly(SECOND);
    }

    @Test
    void localLevelIsUnavailableWithoutLocalReplicas() {
        ShardTestBench outside = new ShardTestBench(Layouts.withoutOwnersInFirstRegion());

        outside.get(Consistency.LOCAL_ONE);

        assertThat(outside.failure(Failure.Unavailable.class)).isEqualTo(new Failure.Unavailable(0, 1));
    }

    @Test
    void nonReplicaCoordinatorReadsOnlyFromPeers() {
        ShardTestBench outside = new ShardTestBench(Layouts.withoutOwnersInFirstRegion());
        outside.get(Consistency.QUORUM);

        outside.respond(SECOND, null);
        outside.respond(THIRD, null);

        assertThat(outside.result(Value.class).responses()).isEqualTo(2);
        assertThat(outside.storage.reads).isZero();
    }
}

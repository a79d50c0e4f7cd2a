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
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests blocking read repair: a read never returns a cell that the next read could miss (invariant 3). */
class BlockingReadRepairTest {

    private static final Cell.Live OLDER = live(WALL_MILLIS, "older");
    private static final Cell.Live NEWER = live(WALL_MILLIS + 1, "newer");

    private final ShardTestBench bench = new ShardTestBench();

    @Test
    void fetchesCellWhenDigestIsNewer() {
        bench.storage.held.put(KEY, OLDER);
        bench.get(Consistency.QUORUM);

        bench.respond(SECOND, NEWER);

        assertThat(bench.replies).isEmpty();
        assertThat(bench.sentTo(SECOND, Read.class)).hasSize(1);
        assertThat(bench.shard.statistics().get(QuorumCounter.DIGEST_MISMATCHES))
                .isEqualTo(1);
    }

    @Test
    void replacesUnsettledCopyWithThatOfThirdReplica() {
        readUnsettledLocalCopy();

        bench.respond(THIRD, NEWER);

        assertThat(bench.result()).isEqualTo(new Value(NEWER, NEWER.version(), 3));
        assertThat(bench.storage.writes).isZero();
    }

    @Test
    void usesPaxosIfThirdReplicaLacksUnsettledCell() {
        readUnsettledLocalCopy();

        bench.respond(THIRD, OLDER);

        assertThat(bench.replies).isEmpty();
        assertThat(bench.sentTo(SECOND, Prepare.class)).isNotEmpty();
    }

    @Test
    void usesPaxosIfSettledCopyIsOverdue() {
        readUnsettledLocalCopy();

        bench.advance(Duration.ofMillis(100));

        assertThat(bench.replies).isEmpty();
        assertThat(bench.sentTo(SECOND, Prepare.class)).isNotEmpty();
    }

    private void readUnsettledLocalCopy() {
        bench.storage.held.put(KEY, NEWER.withUnsettled(true));
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, NEWER);
        assertThat(bench.replies).isEmpty();
        assertThat(bench.sentTo(SECOND, Prepare.class)).isEmpty();
    }

    @Test
    void repairsLocalReplicaBeforeReturning() {
        bench.storage.held.put(KEY, OLDER);
        bench.get(Consistency.QUORUM);
        bench.storage.isSlow = true;
        bench.respond(SECOND, NEWER);
        bench.respond(SECOND, NEWER);
        assertThat(bench.storage.writes).isEqualTo(1);
        assertThat(bench.replies).isEmpty();

        bench.storage.catchUp();

        assertThat(bench.storage.held.get(KEY)).isEqualTo(NEWER);
        assertThat(bench.result()).isEqualTo(new Value(NEWER, NEWER.version(), 2));
        assertThat(bench.shard.statistics().get(QuorumCounter.REPAIRS)).isEqualTo(1);
    }

    @Test
    void repairsRemoteReplicaBeforeReturning() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.QUORUM);

        bench.respond(SECOND, OLDER);

        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(NEWER);
        assertThat(bench.replies).isEmpty();
        bench.acknowledge(SECOND);
        assertThat(bench.result()).isEqualTo(new Value(NEWER, NEWER.version(), 2));
    }

    /** Versions are totally ordered, so the digest's version proves that its cell is older. */
    @Test
    void repairsOlderReplicaWithoutFetchingItsCell() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.ALL);

        bench.respond(SECOND, OLDER);
        bench.respond(THIRD, null);

        assertThat(bench.sentTo(SECOND, Read.class)).isEmpty();
        bench.acknowledge(SECOND);
        assertThat(bench.replies).isEmpty();
        bench.acknowledge(THIRD);
        assertThat(bench.result(Value.class).responses()).isEqualTo(3);
        assertThat(bench.shard.statistics().get(QuorumCounter.DIGEST_MISMATCHES))
                .isEqualTo(1);
    }

    /** The digest's checksum distinguishes two clients' cells with the same version, but only their bytes order them. */
    @Test
    void fetchesBothCellsWhenVersionsAreEqual() {
        Version shared = new Version(OLDER.version().timestamp(), NodeId.FORMAT_7_CLIENTS);
        Cell.Live greater = new Cell.Live(shared, Cell.NEVER, TypedValue.string(ShardTestBench.bytes("zzz")));
        bench.storage.held.put(KEY, greater.withValue(TypedValue.string(ShardTestBench.bytes("aaa"))));
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, greater);

        bench.respond(SECOND, bench.lastTo(SECOND, Read.class), greater);

        assertThat(bench.storage.held.get(KEY)).isEqualTo(greater);
        assertThat(bench.value()).isEqualTo("zzz");
    }

    @Test
    void repairPropagatesTombstone() {
        Cell.Tombstone tombstone = new Cell.Tombstone(ShardTestBench.version(WALL_MILLIS + 5, THIRD));
        bench.storage.held.put(KEY, tombstone);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, OLDER);

        assertThat(bench.lastTo(SECOND, Write.class).cell()).isEqualTo(tombstone);
        bench.acknowledge(SECOND);

        assertThat(bench.result()).isEqualTo(new Value(null, tombstone.version(), 2));
    }

    @Test
    void supersededRepairCountsAtLevelTwo() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.TWO);
        bench.respond(SECOND, OLDER);

        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 9, THIRD));

        assertThat(bench.value()).isEqualTo("newer");
    }

    /** The replica has promised no higher ballot, or it would have reported one ({@code CasProposerTest}). */
    @Test
    void supersededRepairCountsAtQuorum() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, OLDER);

        bench.supersede(SECOND, ShardTestBench.version(WALL_MILLIS + 9, THIRD));

        assertThat(bench.result()).isEqualTo(new Value(NEWER, NEWER.version(), 2));
    }

    @Test
    void duplicateRepairAckCountsOnce() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.ALL);
        bench.respond(SECOND, OLDER);
        bench.respond(THIRD, OLDER);

        bench.acknowledge(SECOND);
        bench.acknowledge(SECOND);

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void unacknowledgedRepairTimesOut() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, OLDER);

        bench.advance(Duration.ofMillis(500));

        assertThat(bench.failure(Failure.Timeout.class)).isEqualTo(new Failure.Timeout(1, 2, Effect.NONE));
    }

    @Test
    void repairsAnotherReplicaAfterRejection() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, OLDER);

        bench.reject(SECOND, new Failure.StorageFailed("disk full", Effect.UNKNOWN));
        bench.reject(SECOND, new Failure.StorageFailed("disk full", Effect.UNKNOWN));

        assertThat(bench.sentTo(THIRD, Write.class)).hasSize(1);
        assertThat(bench.lastTo(THIRD, Write.class).cell()).isEqualTo(NEWER);
        assertThat(bench.replies).isEmpty();
        bench.acknowledge(THIRD);
        assertThat(bench.result()).isEqualTo(new Value(NEWER, NEWER.version(), 2));
    }

    @Test
    void failsImmediatelyWhenAllReplicasRejectRepair() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, OLDER);

        bench.reject(SECOND, new Failure.ClockDrift(30, Effect.NONE));
        assertThat(bench.replies).isEmpty();
        bench.reject(THIRD, new Failure.ClockDrift(31, Effect.NONE));

        assertThat(bench.failure(Failure.ClockDrift.class)).isEqualTo(new Failure.ClockDrift(31, Effect.NONE));
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void readAtAllReportsNoEffectIfPaxosFailsLikeItsRepair() {
        Failure full = new Failure.StorageFailed("disk full", Effect.UNKNOWN);
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.ALL);
        bench.respond(SECOND, NEWER);
        bench.respond(THIRD, OLDER);
        bench.reject(THIRD, full);

        bench.reject(THIRD, bench.lastTo(THIRD, PeerRequest.Prepare.class), full);

        assertThat(bench.failure(Failure.StorageFailed.class).effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void failedRepairReportsNoEffect() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.THREE);
        bench.respond(SECOND, NEWER);
        bench.respond(THIRD, OLDER);

        bench.reject(THIRD, new Failure.StorageFailed("disk full", Effect.UNKNOWN));

        assertThat(bench.failure(Failure.StorageFailed.class).effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void replacesReplicaThatRejectsReadAfterSendingDigest() {
        bench.storage.held.put(KEY, OLDER);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, NEWER);

        bench.reject(SECOND, new Failure.Overloaded("there"));
        bench.respond(THIRD, bench.lastTo(THIRD, Read.class), OLDER);

        assertThat(bench.value()).isEqualTo("older");
        assertThat(bench.sentTo(SECOND, Write.class)).isEmpty();
    }

    @Test
    void ignoresRejectionAfterRepairAck() {
        ShardTestBench six = new ShardTestBench(Layouts.ring(3, 3));
        six.storage.held.put(KEY, NEWER);
        six.get(Consistency.QUORUM);
        List<NodeId> stale = six.sent.stream().map(ShardTestBench.Sent::to).toList();
        assertThat(stale).hasSize(3);
        stale.forEach(owner -> six.respond(owner, OLDER));

        six.acknowledge(stale.get(0));
        six.reject(stale.get(0), new Failure.Overloaded("there"));

        assertThat(six.sent).extracting(ShardTestBench.Sent::to).hasSameElementsAs(stale);
        six.acknowledge(stale.get(1));
        six.acknowledge(stale.get(2));
        assertThat(six.value()).isEqualTo("newer");
    }

    @Test
    void localQuorumRepairStaysInRegion() {
        ShardTestBench wide = new ShardTestBench(Layouts.ring(2, 2));
        wide.storage.held.put(KEY, NEWER);
        wide.get(Consistency.LOCAL_QUORUM);
        wide.respond(SECOND, wide.lastTo(SECOND, ReadDigest.class), OLDER);

        wide.reject(SECOND, new Failure.StorageFailed("disk full", Effect.UNKNOWN));

        assertThat(wide.failure(Failure.StorageFailed.class).detail()).isEqualTo("disk full");
        assertThat(wide.sent).extracting(ShardTestBench.Sent::to).containsOnly(SECOND);
    }

    @Test
    void lateReadReplyDoesNotAffectRepair() {
        bench.storage.held.put(KEY, NEWER);
        bench.get(Consistency.QUORUM);
        ReadDigest read = bench.lastTo(SECOND, ReadDigest.class);
        bench.respond(SECOND, read, OLDER);

        bench.respond(SECOND, read, NEWER);
        bench.receive(SECOND, new PeerReply.Refused(read.id(), 1, new Failure.Overloaded("there")));

        assertThat(bench.replies).isEmpty();
        assertThat(bench.sentTo(THIRD, PeerRequest.class)).isEmpty();
        bench.acknowledge(SECOND);
        assertThat(bench.value()).isEqualTo("newer");
    }
}

package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.Refused;
import io.murmur.peer.PeerReply.WriteReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.HeapShare;
import io.murmur.spi.Storage.StorageFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a replica's replies to a remote coordinator. */
class ReplicaTest {

    private final ShardTestBench bench = new ShardTestBench();

    @Test
    void acknowledgesWriteOnlyWhenDurable() {
        bench.storage.isSlow = true;

        write(live(WALL_MILLIS, "value"));

        assertThat(bench.sent).isEmpty();
        bench.storage.catchUp();
        assertThat(reply()).isEqualTo(new WriteReply(256, 1, null));
        assertThat(bench.sent.get(0).to()).isEqualTo(SECOND);
    }

    @Test
    void supersededWriteReportsNewerVersion() {
        Cell greater = live(WALL_MILLIS + 5, "greater");
        bench.storage.held.put(KEY, greater);

        write(live(WALL_MILLIS, "value"));

        assertThat(reply()).isEqualTo(new WriteReply(256, 1, greater.version()));
        assertThat(bench.storage.held.get(KEY)).isEqualTo(greater);
    }

    /** The synthetic tombstone of a purge boundary is newer, but no read returns it. */
    @Test
    void doesNotAcknowledgeWriteBelowPurgeBoundary() {
        Cell forgotten = new Cell.Tombstone(Version.before(WALL_MILLIS + 5));
        bench.storage.held.put(KEY, forgotten);

        write(live(WALL_MILLIS, "value"));

        assertThat(reply()).isEqualTo(new PeerReply.BallotRejected(256, 1, forgotten.version()));
    }

    @Test
    void duplicateWriteIsIdempotent() {
        Cell cell = live(WALL_MILLIS, "value");

        write(cell);
        write(cell);

        assertThat(bench.sent).extracting(ShardTestBench.Sent::message).containsOnly(new WriteReply(256, 1, null));
        assertThat(bench.storage.held.get(KEY)).isEqualTo(cell);
    }

    @Test
    void returnsCellOrDigestAsRequested() {
        Cell cell = live(WALL_MILLIS, "value");
        bench.storage.held.put(KEY, cell);

        bench.receive(SECOND, new Read(256, 1, bench.inFiveSeconds(), KEY));
        bench.receive(SECOND, new ReadDigest(512, 1, bench.inFiveSeconds(), KEY));

        assertThat(bench.sent)
                .extracting(ShardTestBench.Sent::message)
                .containsExactly(
                        new PeerReply.ReadReply(256, 1, cell), new PeerReply.DigestReply(512, 1, Digest.of(cell)));
    }

    @Test
    void returnsNullForAbsentKey() {
        bench.receive(SECOND, new Read(256, 1, bench.inFiveSeconds(), KEY));
        bench.receive(SECOND, new ReadDigest(512, 1, bench.inFiveSeconds(), KEY));

        assertThat(bench.sent)
                .extracting(ShardTestBench.Sent::message)
                .containsExactly(new PeerReply.ReadReply(256, 1, null), new PeerReply.DigestReply(512, 1, null));
    }

    @Test
    void dropsExpiredRequests() {
        bench.receive(SECOND, new Write(256, 1, bench.nanos(), KEY, live(WALL_MILLIS, "value")));
        bench.receive(SECOND, new Read(512, 1, bench.nanos() - 1, KEY));

        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.writes + bench.storage.reads).isZero();
        assertThat(bench.shard.statistics().get(QuorumCounter.EXPIRED_REQUESTS)).isEqualTo(2);
    }

    @Test
    void nonReplicaRejectsWithItsRingEpoch() {
        bench.ring = Layouts.atEpoch(7, Layouts.withoutOwnersInFirstRegion());

        bench.receive(SECOND, new Write(256, 7, bench.inFiveSeconds(), KEY, live(WALL_MILLIS, "value")));

        assertThat(reply()).isEqualTo(new Refused(256, 7, new Failure.StaleRing(7, Effect.NONE)));
        assertThat(bench.storage.writes).isZero();
        assertThat(bench.shard.statistics().get(QuorumCounter.REPLICA_REJECTIONS))
                .isEqualTo(1);
    }

    /** The request's quorum need not intersect current quorums, even though this node is a replica in both rings. */
    @Test
    void rejectsRequestWithOlderEpoch() {
        bench.ring = Layouts.atEpoch(7, bench.ring);

        bench.receive(SECOND, new Read(256, 6, bench.inFiveSeconds(), KEY));
        bench.receive(SECOND, new ReadDigest(256, 1, bench.inFiveSeconds(), KEY));
        bench.receive(SECOND, new Write(256, 6, bench.inFiveSeconds(), KEY, live(WALL_MILLIS, "value")));

        assertThat(bench.sent).hasSize(3);
        assertThat(reply()).isEqualTo(new Refused(256, 7, new Failure.StaleRing(7, Effect.NONE)));
        assertThat(bench.storage.writes + bench.storage.reads).isZero();
        assertThat(bench.askedForRing).isEmpty();
    }

    /** Requests are checked against the partition's epoch, not the ring's. */
    @Test
    void servesOlderRingIfPartitionIsUnchanged() {
        Ring ring = bench.ring;
        bench.ring = new Ring(
                7,
                ring.partitions(),
                ring.replicas(),
                ring.members(),
                Collections.nCopies(ring.partitions(), ring.owners(0)),
                ring.voters(),
                Collections.nCopies(ring.partitions(), 3L),
                null);

        bench.receive(SECOND, new Read(256, 3, bench.inFiveSeconds(), KEY));

        assertThat(reply()).isEqualTo(new PeerReply.ReadReply(256, 7, null));
    }

    @Test
    void parksRequestUntilNewerRingArrives() {
        bench.receive(SECOND, new Write(256, 2, bench.inFiveSeconds(), KEY, live(WALL_MILLIS, "value")));

        assertThat(bench.askedForRing).containsExactly(SECOND);
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.writes).isZero();
        assertThat(bench.shard.statistics().get(QuorumCounter.PARKED_REQUESTS)).isEqualTo(1);

        bench.adopt(Layouts.atEpoch(2, bench.ring));

        assertThat(reply()).isEqualTo(new WriteReply(256, 2, null));
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void servesParkedRequestsInArrivalOrder() {
        for (int id = 1; id <= 20; id++) {
            bench.receive(SECOND, new Read(id << 8, 2, bench.inFiveSeconds(), KEY));
        }

        bench.adopt(Layouts.atEpoch(2, bench.ring));

        assertThat(bench.sent).hasSize(20).extracting(one -> one.message().id()).isSorted();
    }

    @Test
    void parkedRequestWaitsForItsEpochAndIsRejectedByLaterOne() {
        bench.receive(SECOND, new Read(256, 3, bench.inFiveSeconds(), KEY));

        bench.adopt(Layouts.atEpoch(2, bench.ring));
        assertThat(bench.sent).isEmpty();
        bench.adopt(Layouts.atEpoch(4, bench.ring));

        assertThat(reply()).isEqualTo(new Refused(256, 4, new Failure.StaleRing(4, Effect.NONE)));
        assertThat(bench.storage.reads).isZero();
    }

    @Test
    void dropsParkedRequestAtDeadline() {
        bench.receive(SECOND, new Read(256, 2, bench.nanos() + 1_000_000, KEY));
        bench.receive(SECOND, new Read(512, 2, bench.nanos() + 3_000_000, KEY));
        bench.advance(Duration.ofMillis(1));
        assertThat(bench.shard.statistics().get(QuorumCounter.EXPIRED_REQUESTS)).isEqualTo(1);

        bench.adopt(Layouts.atEpoch(2, bench.ring));

        assertThat(reply()).isEqualTo(new PeerReply.ReadReply(512, 2, null));
        assertThat(bench.storage.reads).isEqualTo(1);
    }

    @Test
    void limitsParkedRequestsByCount() {
        for (int id = 1; id <= ParkedRequests.MAX_REQUESTS; id++) {
            bench.receive(SECOND, new Read(id << 8, 2, bench.nanos() + 1_000_000, KEY));
        }
        assertThat(bench.sent).isEmpty();

        bench.receive(SECOND, new Read(256, 2, bench.inFiveSeconds(), KEY));

        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.Overloaded.class);
        bench.sent.clear();
        bench.advance(Duration.ofMillis(1));
        bench.receive(SECOND, new Read(256, 2, bench.inFiveSeconds(), KEY));
        assertThat(bench.sent).isEmpty();
    }

    @Test
    void limitsParkedRequestsByBytes() {
        Cell large = new Cell.Live(
                ShardTestBench.version(WALL_MILLIS, SECOND), Cell.NEVER, TypedValue.string(new byte[8 << 20]));
        for (long bytes = 0; bytes < HeapShare.PARKED_REQUESTS.of(HeapShare.AMPLE_HEAP_BYTES); bytes += 8 << 20) {
            bench.receive(SECOND, new Write(256, 2, bench.inFiveSeconds(), KEY, large));
        }
        assertThat(bench.sent).isEmpty();

        bench.receive(SECOND, new Write(256, 2, bench.inFiveSeconds(), KEY, large));

        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.Overloaded.class);
        bench.sent.clear();
        bench.adopt(Layouts.atEpoch(2, bench.ring));
        assertThat(reply()).isEqualTo(new WriteReply(256, 2, null));
    }

    /** An incoming owner counts towards the next owners' quorum before the move completes. */
    @Test
    void incomingOwnerServesRequests() {
        bench.adopt(Layouts.moving(2, Layouts.members(4), Layouts.nodes(2, 3, 4), Layouts.nodes(1, 2, 3)));

        bench.receive(SECOND, new Write(256, 2, bench.inFiveSeconds(), KEY, live(WALL_MILLIS, "value")));

        assertThat(reply()).isEqualTo(new WriteReply(256, 2, null));
    }

    /** A cell from an earlier ownership may have been deleted since, and its tombstone purged (invariant 5). */
    @ParameterizedTest
    @CsvSource({"4, false, false", "3, false, true", "4, true, true"})
    void incomingOwnerHidesCellsPastThePurgeAgeUntilItHasCaughtUp(int ageHours, boolean hasCaughtUp, boolean isVisible)
            throws Exception {
        Cell cell = live(WALL_MILLIS, "value");
        bench.storage.held.put(KEY, cell);
        bench.stepWallClock(Duration.ofHours(ageHours));
        // The transition continues until node 5 has caught up too.
        Ring joint = Layouts.moving(2, Layouts.members(5), Layouts.nodes(2, 3, 4), Layouts.nodes(1, 2, 5));
        bench.adopt(hasCaughtUp ? RingSteps.synced(joint, ShardTestBench.SELF) : joint);
        Version ballot = ShardTestBench.version(bench.clock().wallMillis(), SECOND);

        bench.receive(SECOND, new Read(256, 2, bench.inFiveSeconds(), KEY));
        bench.receive(SECOND, new ReadDigest(512, 2, bench.inFiveSeconds(), KEY));
        bench.receive(SECOND, new PeerRequest.Prepare(768, 2, bench.inFiveSeconds(), KEY, ballot, null));

        assertThat(bench.lastTo(SECOND, PeerReply.ReadReply.class).cell()).isEqualTo(isVisible ? cell : null);
        assertThat(bench.lastTo(SECOND, PeerReply.DigestReply.class).digest())
                .isEqualTo(isVisible ? Digest.of(cell) : null);
        assertThat(bench.lastTo(SECOND, PeerReply.Promised.class).cell()).isEqualTo(isVisible ? cell : null);
    }

    /** A node that bootstraps from this one after the ring change must see all earlier writes. */
    @Test
    void admittedWriteReachesStorageBeforeRingChange() {
        bench.storage.isSlow = true;
        write(live(WALL_MILLIS, "value"));
        bench.adopt(Layouts.atEpoch(2, bench.ring));
        List<Cell> seen = new ArrayList<>();

        bench.storage.afterPendingWrites(() -> seen.add(bench.storage.held.get(KEY)));
        bench.storage.catchUp();

        assertThat(seen).containsExactly(live(WALL_MILLIS, "value"));
    }

    @Test
    void rejectsVersionBeyondMaxClockDrift() {
        write(live(WALL_MILLIS + 500, "just right"));
        assertThat(reply()).isEqualTo(new WriteReply(256, 1, null));
        bench.sent.clear();

        write(live(WALL_MILLIS + 501, "too far ahead"));

        assertThat(reply()).isEqualTo(new Refused(256, 1, new Failure.ClockDrift(1, Effect.NONE)));
        assertThat(bench.storage.writes).isEqualTo(1);
    }

    @Test
    void readsCellWithFutureVersion() {
        Cell cell = live(WALL_MILLIS + 10_000, "from before the clock was set back");
        bench.storage.held.put(KEY, cell);

        bench.receive(SECOND, new Read(256, 1, bench.inFiveSeconds(), KEY));

        assertThat(reply()).isEqualTo(new PeerReply.ReadReply(256, 1, cell));
    }

    @Test
    void receivedVersionAdvancesLocalClock() {
        Cell cell = live(WALL_MILLIS + 300, "ahead");
        write(cell);

        bench.put("later", Consistency.ONE);

        assertThat(bench.result(Written.class).version().isAfter(cell.version()))
                .isTrue();
    }

    @Test
    void rejectsUnknownCache() {
        bench.receive(SECOND, new Read(256, 1, bench.inFiveSeconds(), Key.of("foreign", "key")));

        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.BadRequest.class);
    }

    @Test
    void mapsEveryStorageFaultToFailure() {
        Map<StorageFault, Failure> readFailures = new EnumMap<>(StorageFault.class);
        Map<StorageFault, Failure> writeFailures = new EnumMap<>(StorageFault.class);
        for (StorageFault fault : StorageFault.values()) {
            bench.storage.fault = fault;
            bench.sent.clear();
            bench.receive(SECOND, new Read(256, 1, bench.inFiveSeconds(), KEY));
            bench.receive(SECOND, new ReadDigest(256, 1, bench.inFiveSeconds(), KEY));
            assertThat(bench.sent.get(1)).isEqualTo(bench.sent.get(0));
            readFailures.put(fault, ((Refused) reply()).failure());
            bench.sent.clear();
            write(live(WALL_MILLIS, "value"));
            writeFailures.put(fault, ((Refused) reply()).failure());
        }

        Failure unread = new Failure.StorageFailed("injected fault", Effect.NONE);
        Failure unknown = new Failure.StorageFailed("injected fault", Effect.UNKNOWN);
        Failure busy = new Failure.Overloaded("replica storage: injected fault");
        assertThat(readFailures)
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        StorageFault.DISK_FULL, unread,
                        StorageFault.DAMAGED, unread,
                        StorageFault.STOPPED, unread,
                        StorageFault.OVERLOADED, busy));
        assertThat(writeFailures)
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        StorageFault.DISK_FULL, unknown,
                        StorageFault.DAMAGED, unknown,
                        StorageFault.STOPPED, unknown,
                        StorageFault.OVERLOADED, busy));
    }

    @Test
    void fullDiskAcknowledgesOnlyStoredCells() {
        Cell held = live(WALL_MILLIS, "held");
        write(held);
        bench.storage.isFull = true;

        bench.sent.clear();
        write(held);
        assertThat(reply()).isInstanceOf(WriteReply.class);

        bench.sent.clear();
        write(live(WALL_MILLIS + 1, "newer"));
        assertThat(((Refused) reply()).failure()).isInstanceOf(Failure.StorageFailed.class);
    }

    private void write(Cell cell) {
        bench.receive(SECOND, new Write(256, 1, bench.inFiveSeconds(), KEY, cell));
    }

    private PeerReply reply() {
        PeerReply reply = (PeerReply) bench.sent.get(0).message();
        assertThat(bench.sent).extracting(ShardTestBench.Sent::message).containsOnly(reply);
        assertThat(bench.sentTo(SECOND, PeerRequest.class)).isEmpty();
        return reply;
    }
}

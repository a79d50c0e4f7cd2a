package io.murmur.quorum.write;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.peer.PeerRequest.PrepareClear;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests clearing a cache with node 1 as the coordinator and nodes 1 to 3 as replicas. */
class ClearsTest {

    private static final Version EARLY = ShardTestBench.version(WALL_MILLIS, SECOND);
    private static final Version LATE = ShardTestBench.version(WALL_MILLIS + 10, SECOND);
    private static final PeerReply ACKNOWLEDGED = new PeerReply.WriteReply(256, 1, null);

    private final ShardTestBench bench = new ShardTestBench();

    private void clear(String cache) {
        bench.submit(new ClientRequest.Clear(1, 1, bench.inFiveSeconds(), cache, null));
    }

    /** Lets the second node prepare all partitions. */
    private void prepareAll() {
        bench.sentTo(SECOND, PrepareClear.class).forEach(this::acknowledge);
    }

    private void acknowledge(PeerRequest request) {
        bench.receive(SECOND, new PeerReply.WriteReply(request.id(), 1, null));
        bench.advance(Duration.ZERO);
    }

    private PrepareClear prepare(Version version) {
        return new PrepareClear(256, 1, bench.inFiveSeconds(), markOf(KEY), version);
    }

    private void read() {
        bench.receive(THIRD, new PeerRequest.Read(768, 1, bench.inFiveSeconds(), KEY));
    }

    private boolean isReadAnswered() {
        return bench.sent.stream().anyMatch(sent -> sent.message() instanceof PeerReply.ReadReply);
    }

    private Key markOf(Key key) {
        Ring ring = bench.ring;
        int first = ring.firstSlot(ring.partitionOf(key.slot()));
        return RangeTombstone.key(key.cache(), first, first + ring.slotsPerPartition() - 1);
    }

    private PeerReply replyTo(PeerRequest request) {
        bench.sent.clear();
        bench.receive(SECOND, request);
        assertThat(bench.sent).hasSize(1);
        return (PeerReply) bench.sent.get(0).message();
    }

    private Write rangeTombstone(Version version) {
        return new Write(
                256,
                1,
                bench.inFiveSeconds(),
                markOf(KEY),
                RangeTombstone.cell(version),
                new IdempotencyKey(version, bench.nanos(), false, 7));
    }

    @Test
    void writesOneRangeTombstonePerPartitionAtQuorum() {
        clear("cache");
        prepareAll();

        List<Write> rangeTombstones = bench.sentTo(SECOND, Write.class);
        assertThat(rangeTombstones).hasSize(bench.ring.partitions());
        assertThat(rangeTombstones).allMatch(write -> RangeTombstone.isKey(write.key()));
        assertThat(bench.replies).isEmpty();
        rangeTombstones.forEach(this::acknowledge);
        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(2);
        assertThat(bench.storage.held).hasSize(bench.ring.partitions());
        assertThat(bench.storage.lastDurability).isEqualTo(Durability.FSYNC);
    }

    @Test
    void partialClearHasUnknownOutcome() {
        clear("cache");
        prepareAll();

        List<Write> rangeTombstones = bench.sentTo(SECOND, Write.class);
        rangeTombstones.stream()
                .skip(1)
                .forEach(rangeTombstone ->
                        bench.receive(SECOND, new PeerReply.WriteReply(rangeTombstone.id(), 1, null)));
        bench.advance(Duration.ofSeconds(5));

        assertThat(bench.failure(Failure.class)).isEqualTo(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN));
    }

    @Test
    void clearsNothingWithoutQuorum() {
        bench.dead.addAll(List.of(SECOND, THIRD));

        clear("cache");
        bench.advance(Duration.ofSeconds(5));

        assertThat(bench.failure(Failure.class)).isEqualTo(new Failure.Unavailable(1, 2));
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.held).isEmpty();
    }

    @Test
    void rejectsUnknownCacheAndDirectReadOfRangeTombstone() {
        clear("nobody");
        assertThat(bench.failure(Failure.BadRequest.class).detail()).contains("there is no cache");

        bench.replies.clear();
        bench.submit(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), markOf(KEY), null));
        assertThat(bench.failure(Failure.BadRequest.class).detail()).contains("there is no cache");
    }

    @Test
    void writesNothingUntilEveryPartitionIsPrepared() {
        clear("cache");
        bench.sentTo(SECOND, PrepareClear.class).stream().skip(1).forEach(this::acknowledge);
        bench.advance(Duration.ofSeconds(5));

        bench.failure(Failure.Timeout.class);
        assertThat(bench.sentTo(SECOND, Write.class)).isEmpty();
        assertThat(bench.storage.held).isEmpty();
    }

    @Test
    void waitsForPreparedMajorityWhenAnotherReplicaRejects() {
        clear("cache");
        prepareAll();
        bench.receive(
                THIRD,
                new PeerReply.BallotRejected(
                        bench.sentTo(THIRD, Write.class).getFirst().id(), 1, LATE));
        bench.advance(Duration.ofMillis(900));
        bench.sentTo(SECOND, Write.class).forEach(this::acknowledge);

        assertThat(bench.result(Written.class).version()).isLessThan(LATE);
    }

    // ---- the replica's side

    @Test
    void acknowledgesRangeTombstoneOnlyAboveEarlierWrites() {
        Version written = ShardTestBench.version(WALL_MILLIS + 5, THIRD);
        bench.receive(THIRD, new Write(512, 1, bench.inFiveSeconds(), KEY, live(WALL_MILLIS + 5, "before")));

        PeerReply below = replyTo(rangeTombstone(ShardTestBench.version(WALL_MILLIS, SECOND)));

        assertThat(below).isInstanceOf(PeerReply.BallotRejected.class);
        Version reported = ((PeerReply.BallotRejected) below).version();
        assertThat(reported.timestamp()).isGreaterThanOrEqualTo(written.timestamp());
        assertThat(replyTo(rangeTombstone(new Version(reported.timestamp() + 1, SECOND))))
                .isEqualTo(new PeerReply.WriteReply(256, 1, null));
    }

    @Test
    void doesNotAcknowledgeRangeTombstoneBelowPromise() {
        Version ballot = ShardTestBench.version(WALL_MILLIS + 5, THIRD);
        bench.receive(THIRD, new Prepare(512, 1, bench.inFiveSeconds(), KEY, ballot, null));

        assertThat(replyTo(rangeTombstone(ShardTestBench.version(WALL_MILLIS, SECOND))))
                .isInstanceOf(PeerReply.BallotRejected.class);
    }

    @Test
    void delaysRequestsUntilAllPreparedClearsAreStored() {
        replyTo(prepare(EARLY));
        replyTo(prepare(LATE));
        read();
        bench.submit(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), KEY, Consistency.ONE));
        bench.receive(SECOND, rangeTombstone(EARLY));
        assertThat(isReadAnswered()).isFalse();
        assertThat(bench.replies).isEmpty();

        bench.receive(SECOND, rangeTombstone(LATE));
        assertThat(isReadAnswered()).isTrue();
        assertThat(bench.replies).hasSize(1);
    }

    @Test
    void abandonedBarrierExpiresAndPromisesNothing() {
        replyTo(prepare(EARLY));
        read();
        bench.receive(THIRD, new Write(512, 1, bench.inFiveSeconds(), KEY, live(WALL_MILLIS + 5, "newer")));
        bench.advance(Duration.ofSeconds(2));

        assertThat(isReadAnswered()).isTrue();
        assertThat(replyTo(rangeTombstone(EARLY))).isInstanceOf(PeerReply.BallotRejected.class);
    }

    @Test
    void acknowledgesPreparedClearThatAnotherHasOvertaken() {
        replyTo(prepare(EARLY));
        replyTo(rangeTombstone(LATE));
        bench.receive(THIRD, new Write(512, 1, bench.inFiveSeconds(), KEY, live(WALL_MILLIS + 20, "after")));

        assertThat(replyTo(rangeTombstone(EARLY))).isEqualTo(ACKNOWLEDGED);
    }

    @Test
    void latePrepareRaisesNoBarrier() {
        replyTo(rangeTombstone(LATE));

        assertThat(replyTo(prepare(LATE))).isEqualTo(ACKNOWLEDGED);
        assertThat(replyTo(prepare(EARLY))).isInstanceOf(PeerReply.BallotRejected.class);
        read();
        assertThat(isReadAnswered()).isTrue();
    }

    @Test
    void cellFromAntiEntropySupersedesPreparedClear() {
        replyTo(prepare(EARLY));
        bench.shard.promises().beforeWrite(KEY, live(WALL_MILLIS + 5, "streamed"));

        assertThat(replyTo(rangeTombstone(EARLY))).isInstanceOf(PeerReply.BallotRejected.class);
    }
}

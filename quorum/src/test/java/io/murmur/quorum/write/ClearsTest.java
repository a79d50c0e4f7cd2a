package io.murmur.quorum.write;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest.Prepare;
import io.murmur.cluster.message.PeerRequest.Write;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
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

    private final ShardTestBench bench = new ShardTestBench();

    private void clear(String cache) {
        bench.submit(new ClientRequest.Clear(1, 1, bench.inFiveSeconds(), cache, null));
    }

    private Key markOf(Key key) {
        Ring ring = bench.ring;
        int first = ring.firstSlot(ring.partitionOf(key.slot()));
        return RangeTombstone.key(key.cache(), first, first + ring.slotsPerPartition() - 1);
    }

    private PeerReply replyTo(Write write) {
        bench.sent.clear();
        bench.receive(SECOND, write);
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

        List<Write> rangeTombstones = bench.sentTo(SECOND, Write.class);
        assertThat(rangeTombstones).hasSize(bench.ring.partitions());
        assertThat(rangeTombstones).allMatch(write -> RangeTombstone.isKey(write.key()));
        assertThat(bench.replies).isEmpty();
        for (Write rangeTombstone : rangeTombstones) {
            bench.receive(SECOND, new PeerReply.WriteReply(rangeTombstone.id(), 1, null));
        }
        assertThat(bench.result(Written.class).acknowledged()).isEqualTo(2);
        assertThat(bench.storage.held).hasSize(bench.ring.partitions());
        assertThat(bench.storage.lastDurability).isEqualTo(Durability.FSYNC);
    }

    @Test
    void partialClearHasUnknownOutcome() {
        clear("cache");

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

    /** Without a growing margin, a hot key could supersede the clear in every round. */
    @Test
    void restampMarginGrowsWithElapsedTime() {
        bench.receive(THIRD, new Write(512, 1, bench.inFiveSeconds(), KEY, live(WALL_MILLIS + 5, "before")));
        Version version = ShardTestBench.version(WALL_MILLIS, SECOND);
        IdempotencyKey old = new IdempotencyKey(version, bench.nanos() - 20_000_000, false, 7);
        Cell rangeTombstone = RangeTombstone.cell(version);

        PeerReply reply = replyTo(new Write(256, 1, bench.inFiveSeconds(), markOf(KEY), rangeTombstone, old));

        assertThat(((PeerReply.BallotRejected) reply).version().wallMillis()).isEqualTo(WALL_MILLIS + 25);
    }
}

package io.murmur.quorum;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Counters;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.PutEntry;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests request validation, admission control and reply assembly in the coordinator. */
class CoordinatorTest {

    private static final Key ANOTHER = Key.of("cache", "another");
    private static final Key FOREIGN = Key.of("foreign", "key");

    private final ShardTestBench bench = new ShardTestBench();

    @Test
    void rejectsUnknownCacheAndNamesIt() {
        bench.submit(new ClientRequest.Get(1, 1, bench.inFiveSeconds(), FOREIGN, null));
        bench.submit(
                new ClientRequest.Put(2, 1, bench.inFiveSeconds(), FOREIGN, TypedValue.string(new byte[1]), 0, null));
        bench.submit(new ClientRequest.Delete(3, 1, bench.inFiveSeconds(), FOREIGN, null));

        assertThat(bench.replies)
                .hasSize(3)
                .allSatisfy(reply -> assertThat(badRequest(reply)).contains("'foreign'"));
        assertThatNothingWasDone();
    }

    @Test
    void rejectsOversizedKey() {
        ShardTestBench narrow = new ShardTestBench(
                Layouts.ring(3), settings -> ShardTestBench.withBounds(settings, new Limits(3, 10), 100, 1_000));
        narrow.get(Consistency.ONE);
        narrow.replies.clear();

        narrow.submit(new ClientRequest.Get(1, 1, narrow.inFiveSeconds(), ANOTHER, null));

        assertThat(badRequest(narrow.replies.get(0))).contains("7 B").contains("at most 3");
    }

    @Test
    void rejectsOversizedValue() {
        ShardTestBench narrow = new ShardTestBench(
                Layouts.ring(3), settings -> ShardTestBench.withBounds(settings, new Limits(3, 10), 100, 1_000));
        narrow.put("ten bytes.", Consistency.ONE);
        assertThat(narrow.result()).isInstanceOf(Written.class);
        narrow.replies.clear();

        narrow.put("eleven byte", Consistency.ONE);

        assertThat(badRequest(narrow.replies.get(0))).contains("11 B").contains("at most 10");
        assertThat(narrow.storage.writes).isEqualTo(1);
    }

    @Test
    void rejectsTtlOutOfRange() {
        for (long millis :
                new long[] {-2, Long.MIN_VALUE, Duration.ofDays(40_000).toMillis(), Long.MAX_VALUE}) {
            bench.submit(new ClientRequest.Put(
                    1, 1, bench.inFiveSeconds(), KEY, TypedValue.string(new byte[1]), millis, null));
        }

        assertThat(bench.replies)
                .hasSize(4)
                .allSatisfy(reply -> assertThat(badRequest(reply)).contains("time to live"));
        assertThatNothingWasDone();
    }

    @Test
    void rejectsReadAtAny() {
        bench.get(Consistency.ANY);

        assertThat(bench.failure(Failure.BadRequest.class).detail()).contains("ANY");
        assertThatNothingWasDone();
    }

    @Test
    void writeAtAnyRequiresOneReplica() {
        bench.dead.add(SECOND);
        bench.dead.add(THIRD);

        bench.put("value", Consistency.ANY);

        assertThat(bench.result(Written.class).required()).isEqualTo(1);
    }

    @Test
    void defaultsToLevelOfCache() {
        bench.get(null);
        ReadDigest read = bench.lastTo(SECOND, ReadDigest.class);
        bench.warmUp().put("value", null);

        assertThat(bench.replies).isEmpty();
        bench.respond(SECOND, read, null);
        bench.acknowledge(THIRD);
        assertThat(bench.replies).hasSize(2);
    }

    @Test
    void requestTtlOverridesCacheDefault() {
        Key brief = Key.of("brief", "key");
        putBrief(brief, ClientRequest.TTL_CACHE_DEFAULT);
        assertThat(expiresAt(brief)).isEqualTo(WALL_MILLIS + 60_000);

        putBrief(brief, 5);
        assertThat(expiresAt(brief)).isEqualTo(WALL_MILLIS + 5);

        putBrief(brief, ClientRequest.TTL_NONE);
        assertThat(expiresAt(brief)).isEqualTo(Cell.NEVER);
        assertThat(bench.storage.lastDurability).isEqualTo(Durability.INTERVAL);

        bench.put("value", Consistency.ONE);
        assertThat(expiresAt(KEY)).isEqualTo(Cell.NEVER);
        assertThat(bench.storage.lastDurability).isEqualTo(Durability.FSYNC);
    }

    @Test
    void rejectsRequestBeyondPendingLimit() {
        ShardTestBench busy = new ShardTestBench(
                Layouts.ring(3), settings -> ShardTestBench.withBounds(settings, Limits.DEFAULT, 2, 1_000));
        busy.get(Consistency.QUORUM);
        busy.put("value", Consistency.ALL);
        int sent = busy.sent.size();

        busy.put("one more", Consistency.ONE);

        Failure.Overloaded failure = busy.failure(Failure.Overloaded.class);
        assertThat(failure.effect()).isEqualTo(Failure.Effect.NONE);
        assertThat(busy.sent).hasSize(sent);
        assertThat(busy.shard.statistics().get(QuorumCounter.OVERLOADED)).isEqualTo(1);
        busy.replies.clear();
        busy.respond(SECOND, busy.lastTo(SECOND, ReadDigest.class), null);
        busy.replies.clear();
        busy.put("there is room again", Consistency.ONE);
        assertThat(busy.result()).isInstanceOf(Written.class);
    }

    @Test
    void completedRequestsLeaveNoPendingState() {
        bench.get(Consistency.QUORUM);
        bench.put("value", Consistency.ALL);
        bench.get(Consistency.ALL);
        assertThat(bench.shard.pendingCalls()).isEqualTo(3);
        assertThat(bench.shard.statistics().get(QuorumCounter.PENDING)).isEqualTo(3);

        bench.respond(SECOND, bench.lastTo(SECOND, ReadDigest.class), null);
        bench.advance(Duration.ofSeconds(1));

        assertThat(bench.replies).hasSize(3);
        assertThat(bench.shard.pendingCalls()).as("drained").isZero();
        assertThat(bench.calls.size()).isZero();
        assertThat(bench.pendingTimers()).isZero();
    }

    @Test
    void returnsRingImmediately() {
        bench.moveRing(bench.ring);

        bench.submit(new ClientRequest.GetRing(7, 1, bench.inFiveSeconds()));

        assertThat(bench.replies)
                .containsExactly(new ClientReply.RingReply(7, 2, bench.ring, ShardTestBench.WALL_MILLIS, 0));
    }

    @Test
    void replyCarriesRequestIdAndRingEpoch() {
        bench.moveRing(bench.ring);

        bench.submit(new ClientRequest.Get(77, 1, bench.inFiveSeconds(), KEY, Consistency.ONE));

        assertThat(bench.replies.get(0).id()).isEqualTo(77);
        assertThat(bench.replies.get(0).epoch()).isEqualTo(2);
    }

    @Test
    void multiGetReturnsPerKeyResultsInOrder() {
        Cell.Live cell = live(WALL_MILLIS, "value");
        bench.storage.held.put(ANOTHER, cell);

        bench.submit(new ClientRequest.GetAll(
                9, 1, bench.inFiveSeconds(), List.of(KEY, FOREIGN, ANOTHER, KEY), Consistency.QUORUM));
        List<ReadDigest> digests = bench.sentTo(SECOND, ReadDigest.class);
        assertThat(digests).extracting(PeerRequest::key).containsExactly(KEY, ANOTHER, KEY);
        bench.respond(SECOND, digests.get(2), null);
        bench.respond(SECOND, digests.get(1), cell);
        assertThat(bench.replies).as("one is missing").isEmpty();
        bench.advance(Duration.ofMillis(500));

        List<Result> results = many(bench);
        assertThat(results).hasSize(4);
        assertThat(failure(results.get(0))).isInstanceOf(Failure.Timeout.class);
        assertThat(failure(results.get(1))).isInstanceOf(Failure.BadRequest.class);
        assertThat(results.get(2)).isEqualTo(new Value(cell, cell.version(), 2));
        assertThat(results.get(3)).isEqualTo(new Value(null, null, 2));
        assertThat(bench.replies.get(0).id()).isEqualTo(9);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void multiPutReturnsPerEntryResultsInOrder(Consistency.Named level) {
        bench.warmUp()
                .submit(new ClientRequest.PutAll(
                        9,
                        1,
                        bench.inFiveSeconds(),
                        List.of(
                                new PutEntry(KEY, TypedValue.string(bytes("one"))),
                                new PutEntry(FOREIGN, TypedValue.string(bytes("two"))),
                                new PutEntry(ANOTHER, TypedValue.string(bytes("three")))),
                        1_000,
                        level));
        List<PeerRequest.Store> writes = bench.sentTo(SECOND, PeerRequest.Store.class);
        assertThat(writes).extracting(PeerRequest.Store::key).containsExactly(KEY, ANOTHER);
        bench.acknowledge(SECOND);
        bench.receive(
                SECOND,
                new PeerReply.Refused(writes.get(0).id(), 1, new Failure.StorageFailed("full", Failure.Effect.NONE)));
        bench.advance(Duration.ofSeconds(1));

        List<Result> results = many(bench);
        assertThat(failure(results.get(0))).isEqualTo(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN));
        assertThat(failure(results.get(1))).isInstanceOf(Failure.BadRequest.class);
        assertThat(results.get(2)).isEqualTo(new Written(writes.get(1).cell().version(), 2, 2, 0));
        assertThat(expiresAt(ANOTHER)).isEqualTo(WALL_MILLIS + 1_000);
    }

    @Test
    void emptyMultiKeyRequestGetsEmptyReply() {
        bench.submit(new ClientRequest.GetAll(9, 1, bench.inFiveSeconds(), List.of(), null));
        bench.submit(new ClientRequest.PutAll(10, 1, bench.inFiveSeconds(), List.of(), 0, null));

        assertThat(bench.replies)
                .containsExactly(new ClientReply.Many(9, 1, List.of()), new ClientReply.Many(10, 1, List.of()));
    }

    @Test
    void multiGetFailsKeysBeyondReplySizeLimit() {
        ShardTestBench narrow = new ShardTestBench(
                Layouts.ring(3), settings -> ShardTestBench.withBounds(settings, Limits.DEFAULT, 100, 10));
        narrow.storage.held.put(KEY, live(WALL_MILLIS, "12345"));

        narrow.submit(new ClientRequest.GetAll(
                9, 1, narrow.inFiveSeconds(), List.of(KEY, KEY, ANOTHER, KEY), Consistency.ONE));

        List<Result> results = many(narrow);
        assertThat(results.subList(0, 3))
                .isNotEmpty()
                .allSatisfy(result -> assertThat(result).isInstanceOf(Value.class));
        assertThat(results.get(3)).isEqualTo(ClientReply.Failed.REPLY_FULL);
    }

    @Test
    void multiGetRejectsKeysBeyondPendingLimit() {
        ShardTestBench busy = new ShardTestBench(
                Layouts.ring(3), settings -> ShardTestBench.withBounds(settings, Limits.DEFAULT, 1, 1_000));

        busy.submit(new ClientRequest.GetAll(9, 1, busy.inFiveSeconds(), List.of(KEY, ANOTHER), Consistency.QUORUM));
        busy.respond(SECOND, null);

        List<Result> results = many(busy);
        assertThat(results.get(0)).isInstanceOf(Value.class);
        assertThat(failure(results.get(1))).isInstanceOf(Failure.Overloaded.class);
    }

    @Test
    void requestIdsDifferAcrossRestarts() {
        ShardTestBench previous = new ShardTestBench(Layouts.ring(3), settings -> settings, 1, 0);
        ShardTestBench restarted = new ShardTestBench(Layouts.ring(3), settings -> settings, 2, 0);
        previous.get(Consistency.QUORUM);
        restarted.get(Consistency.QUORUM);

        previous.respond(SECOND, restarted.lastTo(SECOND, ReadDigest.class), null);

        assertThat(previous.replies).isEmpty();
    }

    /** Invariant 6, across a restart with a clock that was set back. */
    @Test
    void versionsStartAboveHighestStoredTimestamp() {
        long greatest = ShardTestBench.version(WALL_MILLIS + 400, SECOND).timestamp();
        ShardTestBench restarted = new ShardTestBench(Layouts.ring(3), settings -> settings, 1, greatest);

        restarted.put("value", Consistency.ONE);

        assertThat(restarted.result(Written.class).version().timestamp()).isGreaterThan(greatest);
    }

    @Test
    void statisticsCountSuccessesAndFailures() {
        bench.put("value", Consistency.ONE);
        bench.get(Consistency.ONE);
        bench.get(Consistency.ALL);
        bench.put("value", Consistency.ALL);
        bench.dead.add(SECOND);
        bench.get(Consistency.ALL);
        bench.advance(Duration.ofSeconds(1));

        Counters<QuorumCounter> counts = bench.shard.statistics();
        assertThat(counts.get(QuorumCounter.WRITES)).isEqualTo(1);
        assertThat(counts.get(QuorumCounter.WRITES_FAILED)).isEqualTo(1);
        assertThat(counts.get(QuorumCounter.READS)).isEqualTo(1);
        assertThat(counts.get(QuorumCounter.READS_FAILED)).isEqualTo(2);
    }

    /** Concurrent reads of one key each need their own replies. */
    @Test
    void concurrentReadsDoNotShareReplies() {
        bench.get(Consistency.QUORUM);
        bench.get(Consistency.QUORUM);
        List<ReadDigest> digests = bench.sentTo(SECOND, ReadDigest.class);

        bench.respond(SECOND, digests.get(1), null);
        bench.respond(SECOND, digests.get(1), null);

        assertThat(bench.replies).extracting(ClientReply::id).containsExactly(2L);
        assertThat(bench.sentTo(SECOND, Read.class)).isEmpty();
    }

    private void putBrief(Key key, long timeToLiveMillis) {
        bench.submit(new ClientRequest.Put(
                1, 1, bench.inFiveSeconds(), key, TypedValue.string(new byte[1]), timeToLiveMillis, Consistency.ONE));
    }

    private long expiresAt(Key key) {
        return ((Cell.Live) Objects.requireNonNull(bench.storage.held.get(key))).expiresAtMillis();
    }

    private void assertThatNothingWasDone() {
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.reads + bench.storage.writes).isZero();
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    private static String badRequest(ClientReply reply) {
        Failure failure = failure(((ClientReply.One) reply).result());
        assertThat(failure).isInstanceOf(Failure.BadRequest.class);
        return failure.message();
    }

    private static List<Result> many(ShardTestBench bench) {
        assertThat(bench.replies).hasSize(1);
        return ((ClientReply.Many) bench.replies.get(0)).results();
    }

    private static Failure failure(Result result) {
        assertThat(result).isInstanceOf(Failed.class);
        return ((Failed) result).failure();
    }
}

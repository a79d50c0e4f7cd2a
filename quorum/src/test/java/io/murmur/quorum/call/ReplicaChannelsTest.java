package io.murmur.quorum.call;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests batched writes, on both the coordinator and the replica. */
class ReplicaChannelsTest {

    private static final Duration PAST_ALL_DEADLINES = Duration.ofSeconds(6);

    private ShardTestBench bench = new ShardTestBench().warmUp();

    private static Key key(int number) {
        return Key.of("cache", "key-" + number);
    }

    /** Submits a put without ending the event-loop iteration. */
    private void put(int number, int valueBytes, Consistency level) {
        bench.coordinate(new ClientRequest.Put(
                number, 1, bench.inFiveSeconds(), key(number), TypedValue.string(new byte[valueBytes]), 0, level));
    }

    /** Sends {@code count} puts in one event-loop iteration. */
    private void write(int count, Consistency level) {
        IntStream.range(0, count).forEach(number -> put(number, 1, level));
        bench.endTask();
    }

    private List<RequestBatch> batchesTo(NodeId replica) {
        return bench.batches.stream()
                .filter(sent -> sent.to().equals(replica))
                .map(sent -> (RequestBatch) sent.message())
                .toList();
    }

    /** Acknowledges the requests to a replica whose positions are in a bit mask. */
    private void stored(NodeId replica, long bits) {
        List<PeerRequest> sent = bench.sentTo(replica, PeerRequest.class);
        bench.receive(
                replica,
                ReplyBatch.of(IntStream.range(0, sent.size())
                        .filter(index -> (bits & 1L << index) != 0)
                        .mapToObj(index -> acknowledgement(sent.get(index)))
                        .toList()));
    }

    private static PeerReply acknowledgement(PeerRequest request) {
        return request instanceof PeerRequest.Accept
                ? new PeerReply.Accepted(request.id(), 1)
                : new PeerReply.WriteReply(request.id(), 1, null);
    }

    private List<Long> written() {
        return bench.replies.stream()
                .filter(reply -> ((ClientReply.One) reply).result() instanceof ClientReply.Written)
                .map(ClientReply::id)
                .toList();
    }

    private void assertNoPendingWork() {
        bench.advance(PAST_ALL_DEADLINES);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"TWO, THREE", "QUORUM, ALL", "QUORUM, THREE"})
    void eachWriteCompletesAtItsOwnLevel(Consistency.Named majority, Consistency.Named all) {
        put(0, 1, majority);
        put(1, 1, all);
        put(2, 1, majority);
        assertThat(bench.sent).isEmpty();
        bench.advance(Duration.ZERO);

        assertThat(bench.batches).hasSize(2);
        assertThat(bench.shard.pendingCalls()).isEqualTo(3);

        stored(SECOND, 0b011);
        stored(SECOND, 0b011);
        assertThat(written()).containsExactly(0L);
        stored(THIRD, 0b111);
        assertThat(written()).containsExactly(0L, 1L, 2L);
        stored(SECOND, 0b100);

        assertThat(bench.calls.size()).isZero();
        assertNoPendingWork();
        assertThat(bench.replies).hasSize(3);
        assertThat(bench.hints.requested).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void ignoresUnsolicitedAcks(Consistency.Named level) {
        write(1, level);

        PeerRequest request = bench.lastTo(SECOND, PeerRequest.class);
        bench.receive(Layouts.node(9), acknowledgement(request));
        bench.receive(SECOND, new PeerReply.WriteReply(request.id() + (1 << 20), 1, null));

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void eachReplicaReceivesOnlyItsKeys() {
        bench = new ShardTestBench(Layouts.ring(6));
        IntStream.range(0, 40).forEach(number -> put(number, 1, Consistency.THREE));
        bench.advance(Duration.ZERO);

        assertThat(bench.batches).hasSize(5);
        for (ShardTestBench.Sent sent : bench.batches) {
            RequestBatch batch = (RequestBatch) sent.message();
            assertThat(batch.requests())
                    .hasSizeLessThan(40)
                    .allMatch(write -> bench.ring.isOwner(
                            sent.to(), bench.ring.partitionOf(write.key().slot()), 3));
            stored(sent.to(), -1L);
        }
        assertThat(written()).hasSize(40);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void limitsBatchByBytes(Consistency.Named level) {
        IntStream.range(0, 8).forEach(number -> put(number, 7_000, level));
        bench.endTask();

        assertThat(batchesTo(SECOND))
                .extracting(batch -> batch.requests().size())
                .containsExactly(6, 2);
    }

    @Test
    void restampsSupersededWriteIndividually() {
        write(2, Consistency.THREE);
        Version greater = version(WALL_MILLIS + 5, THIRD);

        stored(SECOND, 0b11);
        bench.receive(
                THIRD, new PeerReply.WriteReply(batchesTo(THIRD).getFirst().id(), 1, greater));
        stored(THIRD, 0b10);

        assertThat(written()).containsExactly(1L);
        PeerRequest.Write again = bench.lastTo(SECOND, PeerRequest.Write.class);
        assertThat(again.key()).isEqualTo(key(0));
        assertThat(again.cell().version()).isGreaterThan(greater);
        bench.acknowledge(SECOND);
        bench.acknowledge(THIRD);
        assertThat(written()).containsExactly(1L, 0L);
        assertNoPendingWork();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintsOnlyForUnacknowledgedWrites(Consistency.Named level) {
        write(3, level);
        stored(SECOND, 0b111);
        stored(THIRD, 0b001);
        bench.advance(Duration.ofMillis(50));
        stored(THIRD, 0b100);

        assertNoPendingWork();
        assertThat(bench.hints.requested)
                .extracting(ShardTestBench.Hinted::owner, ShardTestBench.Hinted::key)
                .containsExactly(tuple(THIRD, key(1)));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintsForBatchedWritesAtShutdown(Consistency.Named level) {
        write(2, level);
        stored(SECOND, 0b11);

        bench.shard.hintLateReplicas();

        assertThat(bench.hints.owners()).containsExactly(THIRD, THIRD);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesNoHintForLocalReplica(Consistency.Named level) {
        bench.storage.isSlow = true;
        write(1, level);
        stored(SECOND, 1);
        stored(THIRD, 1);

        assertThat(written()).containsExactly(0L);
        assertNoPendingWork();
        assertThat(bench.hints.requested).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void writeKeepsVersionAcrossStall(Consistency.Named level) {
        put(0, 1, level);
        bench.freeze(Duration.ofMillis(300));
        bench.advance(Duration.ZERO);

        assertThat(bench.lastTo(SECOND, PeerRequest.Store.class)
                        .cell()
                        .version()
                        .wallMillis())
                .isEqualTo(WALL_MILLIS);
    }

    @Test
    void slowWriteTraceIncludesBatchedSteps() {
        write(1, Consistency.THREE);
        bench.advance(Duration.ofMillis(3));
        stored(SECOND, 1);
        // No timer runs before the reply.
        bench.freeze(Duration.ofMillis(197));
        stored(THIRD, 1);

        assertThat(written()).containsExactly(0L);
        assertThat(bench.slowTrace().steps())
                .extracting(Trace.TracedCall::node, Trace.TracedCall::respondedMicros)
                .containsExactlyInAnyOrder(tuple(SELF, 0), tuple(SECOND, 3_000), tuple(THIRD, 200_000));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void stallDoesNotExtendDeadlineOfQueuedWrite(Consistency.Named level) {
        put(0, 1, level);
        bench.freeze(PAST_ALL_DEADLINES);
        bench.advance(Duration.ZERO);

        assertThat(bench.lastTo(SECOND, PeerRequest.class).deadlineNanos()).isLessThan(bench.nanos());
        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Failure.Effect.UNKNOWN);
        assertNoPendingWork();
    }

    @Test
    void readsAndWritesKeepTheirOrder() {
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, live(WALL_MILLIS, "held"));
        put(0, 1, Consistency.TWO);
        bench.coordinate(new ClientRequest.Get(6, 1, bench.inFiveSeconds(), KEY, Consistency.QUORUM));
        put(1, 1, Consistency.TWO);
        assertThat(bench.sent).isEmpty();

        bench.submit(new ClientRequest.Get(7, 1, bench.inFiveSeconds(), key(0), Consistency.ONE));

        assertThat(((ClientReply.Value) ((ClientReply.One) bench.replies.getLast()).result()).cell())
                .isNotNull();
        assertThat(bench.sentTo(SECOND, Object.class))
                .hasExactlyElementsOfTypes(
                        PeerRequest.Write.class, PeerRequest.ReadDigest.class, PeerRequest.Write.class);
    }

    @Test
    void localReplyDoesNotReenterItsCaller() {
        put(0, 1, Consistency.ONE);
        assertThat(bench.storage.held).containsKey(key(0));
        assertThat(bench.replies).isEmpty();

        bench.endTask();

        assertThat(written()).containsExactly(0L);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void largeWriteTravelsAloneAndInOrder(Consistency.Named level) {
        put(0, 1, level);
        put(1, PeerMessage.MAX_PART_BYTES, level);
        put(2, 1, level);
        put(3, PeerMessage.MAX_PART_BYTES, Consistency.SERIAL);

        assertThat(bench.sentTo(SECOND, PeerRequest.class))
                .extracting(PeerRequest::key)
                .containsExactly(key(0), key(1), key(2), key(3));
        assertThat(batchesTo(SECOND)).isEmpty();
    }

    // ---- proposals

    @Test
    void localReplicaStoresOnlyProposalsThatAPeerHasAccepted() {
        write(3, Consistency.QUORUM);
        assertThat(bench.storage.writes).isZero();

        stored(SECOND, 0b010);
        stored(THIRD, 0b010);

        assertThat(bench.storage.held).containsOnlyKeys(key(1));
        assertThat(bench.storage.writes).isEqualTo(1);
        assertThat(written()).containsExactly(1L);
    }

    @Test
    void proposalIsStoredLocallyOnceAndAfterAPeer() {
        bench.storage.isSlow = true;
        write(2, Consistency.QUORUM);
        stored(SECOND, 0b01);
        bench.advance(Duration.ofMillis(50));
        assertThat(bench.storage.writes).isEqualTo(1);

        stored(SECOND, 0b11);
        assertThat(written()).isEmpty();
        bench.storage.catchUp();

        assertThat(bench.storage.writes).isEqualTo(2);
        assertThat(written()).containsExactly(0L, 1L);
        assertNoPendingWork();
    }

    @Test
    void rejectedProposalDoesNotDelayItsBatch() {
        write(2, Consistency.QUORUM);
        bench.preempt(SECOND, version(WALL_MILLIS + 5, THIRD));
        bench.preempt(THIRD, version(WALL_MILLIS + 5, THIRD));

        stored(SECOND, 0b01);

        assertThat(written()).containsExactly(0L);
        assertThat(bench.storage.held).containsOnlyKeys(key(0));
    }

    @Test
    void readAtOneWaitsForBatchedProposalOfItsKey() {
        put(0, 1, Consistency.QUORUM);
        bench.submit(new ClientRequest.Get(7, 1, bench.inFiveSeconds(), key(0), Consistency.ONE));
        assertThat(bench.replies).isEmpty();

        stored(SECOND, 1);

        assertThat(((ClientReply.Value) ((ClientReply.One) bench.replies.getLast()).result()).cell())
                .isNotNull();
    }

    @Test
    void soleReplicaCompletesProposalWhenItIsDurable() {
        bench = new ShardTestBench(Layouts.ring(1)).warmUp();
        bench.storage.isSlow = true;
        bench.put("value", Consistency.QUORUM);
        assertThat(bench.replies).isEmpty();

        bench.storage.catchUp();

        assertThat(written()).hasSize(1);
        assertThat(bench.storage.reads).isZero();
        assertNoPendingWork();
    }

    // ---- the replica's side

    private PeerRequest.Write part(int index, long deadlineNanos) {
        return new PeerRequest.Write(index, 1, deadlineNanos, key(index), live(WALL_MILLIS, "new"));
    }

    private void store(PeerRequest.Write... writes) {
        bench.receive(SECOND, RequestBatch.of(List.of(writes)));
    }

    @Test
    void replicaRepliesInOneMessageOnceTheWritesAreDurable() {
        Cell greater = live(WALL_MILLIS + 1, "greater");
        bench.storage.held.put(key(3), greater);
        bench.storage.isSlow = true;

        store(part(0, bench.inFiveSeconds()), part(3, bench.inFiveSeconds()), part(63, bench.inFiveSeconds()));
        bench.advance(Duration.ofMillis(1));
        assertThat(bench.sent).isEmpty();
        bench.storage.catchUp();

        assertThat(bench.sentTo(SECOND, Object.class))
                .containsExactly(
                        new PeerReply.WriteReply(0, 1, null),
                        new PeerReply.WriteReply(3, 1, greater.version()),
                        new PeerReply.WriteReply(63, 1, null));
        assertThat(bench.batches).hasSize(1);
    }

    @Test
    void repliesDoNotWaitForDroppedWrite() {
        store(part(0, bench.nanos()), part(1, bench.inFiveSeconds()));
        bench.advance(Duration.ZERO);

        assertThat(bench.sentTo(SECOND, Object.class)).containsExactly(new PeerReply.WriteReply(1, 1, null));
        assertThat(bench.storage.held).containsOnlyKeys(key(1));
    }

    @Test
    void promisesOfATransactionShareALargeMessage() {
        Version ballot = version(WALL_MILLIS + 1, SECOND);
        List<PeerRequest> locks = new ArrayList<>();
        for (int index = 0; index < 20; index++) {
            bench.storage.held.put(key(index), live(WALL_MILLIS, "x".repeat(32 << 10)));
            locks.add(new PeerRequest.Prepare(index, 1, bench.inFiveSeconds(), key(index), ballot, ballot));
        }

        bench.shard.receive(
                SECOND, new TransactionMessage.Requests(1, 1, bench.inFiveSeconds(), ballot, ballot, locks));

        assertThat(bench.lastTo(SECOND, TransactionMessage.Replies.class).replies())
                .hasSize(20);
    }

    @Test
    void batchReportsTheNewestRingOfItsReplies() {
        bench.receive(SECOND, ReplyBatch.of(List.of(new PeerReply.Accepted(1, 2), new PeerReply.Accepted(2, 1))));

        assertThat(bench.askedForRing).containsExactly(SECOND);
    }
}

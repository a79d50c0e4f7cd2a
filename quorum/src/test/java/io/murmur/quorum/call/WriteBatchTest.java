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

import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.WritesStored;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests batched writes, on both the coordinator and the replica. */
class WriteBatchTest {

    private static final Duration UNTIL_DETACHED = Duration.ofNanos(WriteBatch.MAX_NANOS);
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

    /** Sends {@code count} puts, and returns the id of the last batch. */
    private long write(int count, Consistency level) {
        IntStream.range(0, count).forEach(number -> put(number, 1, level));
        bench.advance(Duration.ZERO);
        return batchesTo(SECOND).getLast().id();
    }

    private List<StoreWrites> batchesTo(NodeId replica) {
        return bench.batches.stream()
                .filter(sent -> sent.to().equals(replica))
                .map(sent -> (StoreWrites) sent.message())
                .toList();
    }

    private void stored(NodeId replica, long id, long bits) {
        bench.receive(replica, new WritesStored(id, 1, bits));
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
        long id = batchesTo(SECOND).getFirst().id();
        assertThat(bench.batches).hasSize(2);
        assertThat(bench.shard.pendingCalls()).isEqualTo(3);

        stored(SECOND, id, 0b011);
        stored(SECOND, id, 0b011);
        assertThat(written()).containsExactly(0L);
        stored(THIRD, id, 0b111);
        assertThat(written()).containsExactly(0L, 1L, 2L);
        stored(SECOND, id, 0b100);

        assertThat(bench.calls.size()).isZero();
        assertNoPendingWork();
        assertThat(bench.replies).hasSize(3);
        assertThat(bench.hints.requested).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void ignoresUnsolicitedAcks(Consistency.Named level) {
        long id = write(1, level);

        stored(Layouts.node(9), id, 1);
        stored(SECOND, id, 0b10);
        bench.receive(SECOND, new PeerReply.WriteReply(PeerCalls.partId(id, 5), 1, null));

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void eachReplicaReceivesOnlyItsKeys() {
        bench = new ShardTestBench(Layouts.ring(6));
        IntStream.range(0, 40).forEach(number -> put(number, 1, Consistency.THREE));
        bench.advance(Duration.ZERO);

        assertThat(bench.batches).hasSize(5);
        for (ShardTestBench.Sent sent : bench.batches) {
            StoreWrites batch = (StoreWrites) sent.message();
            assertThat(batch.writes())
                    .hasSizeLessThan(40)
                    .allMatch(write -> bench.ring.isOwner(
                            sent.to(), bench.ring.partitionOf(write.key().slot()), 3));
            stored(sent.to(), batch.id(), -1L);
        }
        assertThat(written()).hasSize(40);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void limitsBatchByCountAndBytes(Consistency.Named level) {
        write(PeerCalls.MAX_PARTS + 1, level);
        IntStream.range(0, 7).forEach(number -> put(100 + number, 8_000, level));
        bench.advance(Duration.ZERO);

        assertThat(batchesTo(SECOND))
                .extracting(batch -> batch.writes().size())
                .containsExactly(PeerCalls.MAX_PARTS, 1, 6, 1);
    }

    @Test
    void restampsSupersededWriteIndividually() {
        long id = write(2, Consistency.THREE);
        Version greater = version(WALL_MILLIS + 5, THIRD);

        stored(SECOND, id, 0b11);
        bench.receive(THIRD, new PeerReply.WriteReply(PeerCalls.partId(id, 0), 1, greater));
        stored(THIRD, id, 0b10);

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
        long id = write(3, level);
        stored(SECOND, id, 0b111);
        stored(THIRD, id, 0b001);
        bench.advance(UNTIL_DETACHED);
        stored(THIRD, id, 0b100);

        assertNoPendingWork();
        assertThat(bench.hints.requested)
                .extracting(ShardTestBench.Hinted::owner, ShardTestBench.Hinted::key)
                .containsExactly(tuple(THIRD, key(1)));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesHintsForBatchedWritesAtShutdown(Consistency.Named level) {
        stored(SECOND, write(2, level), 0b11);

        bench.shard.hintLateReplicas();

        assertThat(bench.hints.owners()).containsExactly(THIRD, THIRD);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void storesNoHintForLocalReplica(Consistency.Named level) {
        bench.storage.isSlow = true;
        long id = write(1, level);
        stored(SECOND, id, 1);
        stored(THIRD, id, 1);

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

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void batchRejectionAppliesToEachWrite(Consistency.Named level) {
        long id = write(2, level);

        bench.receive(THIRD, new PeerReply.Refused(id, 1, new Failure.Overloaded("the link")));
        stored(SECOND, id, 0b11);

        assertThat(written()).containsExactly(0L, 1L);
        assertThat(bench.hints.owners()).containsExactly(THIRD, THIRD);
        assertNoPendingWork();
    }

    @Test
    void slowWriteTraceIncludesBatchedSteps() {
        long id = write(1, Consistency.THREE);
        bench.advance(Duration.ofMillis(3));
        stored(SECOND, id, 1);
        // No timer runs before the reply.
        bench.freeze(Duration.ofMillis(197));
        stored(THIRD, id, 1);

        assertThat(written()).containsExactly(0L);
        assertThat(bench.slowTrace().steps())
                .extracting(Trace.TracedCall::node, Trace.TracedCall::respondedMicros)
                .containsExactlyInAnyOrder(tuple(SELF, 0), tuple(SECOND, 3_000), tuple(THIRD, 200_000));
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void doesNotSendWriteThatExpiredDuringStall(Consistency.Named level) {
        put(0, 1, level);
        bench.freeze(PAST_ALL_DEADLINES);
        bench.advance(Duration.ZERO);

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Failure.Effect.NONE);
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.writes).isZero();
        assertNoPendingWork();
    }

    @Test
    void readFlushesBatchOnlyIfItContainsTheKey() {
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, live(WALL_MILLIS, "held"));
        put(0, 1, Consistency.TWO);
        bench.get(Consistency.QUORUM);
        put(1, 1, Consistency.TWO);
        assertThat(bench.sent).isEmpty();

        bench.submit(new ClientRequest.Get(7, 1, bench.inFiveSeconds(), key(0), Consistency.ONE));

        assertThat(((ClientReply.Value) ((ClientReply.One) bench.replies.getLast()).result()).cell())
                .isNotNull();
        assertThat(bench.sentTo(SECOND, Object.class))
                .hasExactlyElementsOfTypes(CompareDigests.class, PeerRequest.Write.class, PeerRequest.Write.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void unbatchedWriteDoesNotOvertakeBatch(Consistency.Named level) {
        put(0, 1, level);
        put(1, WriteBatcher.MAX_WRITE_BYTES, level);
        put(2, 1, level);
        put(3, WriteBatcher.MAX_WRITE_BYTES, Consistency.SERIAL);

        assertThat(bench.sentTo(SECOND, PeerRequest.class))
                .extracting(PeerRequest::key)
                .containsExactly(key(0), key(1), key(2), key(3));
        assertThat(batchesTo(SECOND)).hasSize(2);
    }

    // ---- proposals

    @Test
    void localReplicaStoresOnlyProposalsThatAPeerHasAccepted() {
        long id = write(3, Consistency.QUORUM);
        assertThat(bench.storage.writes).isZero();

        stored(SECOND, id, 0b010);
        stored(THIRD, id, 0b010);

        assertThat(bench.storage.held).containsOnlyKeys(key(1));
        assertThat(bench.storage.writes).isEqualTo(1);
        assertThat(written()).containsExactly(1L);
    }

    @Test
    void detachedProposalIsStoredLocallyOnceAndAfterAPeer() {
        bench.storage.isSlow = true;
        long id = write(2, Consistency.QUORUM);
        stored(SECOND, id, 0b01);
        bench.advance(UNTIL_DETACHED);
        assertThat(bench.storage.writes).isEqualTo(1);

        stored(SECOND, id, 0b11);
        assertThat(written()).isEmpty();
        bench.storage.catchUp();

        assertThat(bench.storage.writes).isEqualTo(2);
        assertThat(written()).containsExactly(0L, 1L);
        assertNoPendingWork();
    }

    @Test
    void rejectedProposalDoesNotDelayItsBatch() {
        long id = write(2, Consistency.QUORUM);
        bench.preempt(SECOND, version(WALL_MILLIS + 5, THIRD));
        bench.preempt(THIRD, version(WALL_MILLIS + 5, THIRD));

        stored(SECOND, id, 0b01);

        assertThat(written()).containsExactly(0L);
        assertThat(bench.storage.held).containsOnlyKeys(key(0));
    }

    @Test
    void readAtOneWaitsForBatchedProposalOfItsKey() {
        put(0, 1, Consistency.QUORUM);
        bench.submit(new ClientRequest.Get(7, 1, bench.inFiveSeconds(), key(0), Consistency.ONE));
        assertThat(bench.replies).isEmpty();

        stored(SECOND, batchesTo(SECOND).getFirst().id(), 1);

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
        return new PeerRequest.Write(
                PeerCalls.partId(256, index), 1, deadlineNanos, key(index), live(WALL_MILLIS, "new"));
    }

    private void store(PeerRequest.Write... writes) {
        bench.receive(SECOND, new StoreWrites(256, 1, bench.inFiveSeconds(), List.of(writes)));
    }

    @Test
    void replicaSetsAckBitOnlyForDurableWinningWrite() {
        Cell greater = live(WALL_MILLIS + 1, "greater");
        bench.storage.held.put(key(3), greater);
        bench.storage.isSlow = true;

        store(part(0, bench.inFiveSeconds()), part(3, bench.inFiveSeconds()), part(63, bench.inFiveSeconds()));
        bench.advance(Duration.ofMillis(1));
        assertThat(bench.sent).isEmpty();
        bench.storage.catchUp();

        assertThat(bench.sentTo(SECOND, Object.class))
                .containsExactly(
                        new PeerReply.WriteReply(PeerCalls.partId(256, 3), 1, greater.version()),
                        new WritesStored(256, 1, 1L | 1L << 63));
    }

    @Test
    void ackMaskDoesNotWaitForDroppedWrite() {
        store(part(0, bench.nanos()), part(1, bench.inFiveSeconds()));
        bench.advance(Duration.ZERO);

        assertThat(bench.sentTo(SECOND, Object.class)).containsExactly(new WritesStored(256, 1, 0b10));
        assertThat(bench.storage.held).containsOnlyKeys(key(1));
    }
}

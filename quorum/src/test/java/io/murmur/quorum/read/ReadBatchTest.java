package io.murmur.quorum.read;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.common.QuorumCounter;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests batched QUORUM reads, on both the coordinator and the peer replica. */
class ReadBatchTest {

    private static final Cell.Live HELD = live(WALL_MILLIS, "held");
    private static final Cell.Live NEWER = live(WALL_MILLIS + 1, "newer");
    private static final Duration UNTIL_HEDGED = Duration.ofMillis(50);

    private final ShardTestBench bench = new ShardTestBench();

    @BeforeEach
    void storeCellInMemory() {
        bench.storage.isInMemory = true;
        bench.storage.held.put(KEY, HELD);
    }

    private CompareDigests read(int times) {
        IntStream.range(0, times).forEach(ignored -> bench.get(Consistency.QUORUM));
        bench.advance(Duration.ZERO);
        return bench.lastTo(SECOND, CompareDigests.class);
    }

    private void compared(CompareDigests request, long same, long others) {
        bench.receive(SECOND, new DigestsCompared(request.id(), 1, same, others, null));
    }

    @Test
    void readsOfOneIterationShareRequestAndReply() {
        CompareDigests request = read(3);
        assertThat(bench.sent).hasSize(1);
        assertThat(request.reads()).extracting(CompareDigests.Read::expected).containsOnly(Digest.of(HELD));
        assertThat(bench.shard.pendingCalls()).isEqualTo(3);

        compared(request, 0b111, 0);

        assertThat(bench.replies).hasSize(3);
        assertThat(bench.shard.statistics().get(QuorumCounter.READS)).isEqualTo(3);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void splitsBatchAtMaxReads() {
        read(CompareDigests.MAX_READS + 1);

        List<CompareDigests> request = bench.sentTo(SECOND, CompareDigests.class);
        assertThat(request).extracting(one -> one.reads().size()).containsExactly(CompareDigests.MAX_READS, 1);
        request.forEach(one -> compared(one, -1, 0));
        assertThat(bench.replies).hasSize(CompareDigests.MAX_READS + 1);
    }

    @Test
    void combinesPartialRepliesAndIgnoresDuplicates() {
        CompareDigests request = read(2);

        compared(request, 0b10, 0);
        compared(request, 0b10, 0);
        assertThat(bench.replies).hasSize(1);

        compared(request, 0b01, 0);
        assertThat(bench.replies).hasSize(2);
    }

    @Test
    void mismatchedReadContinuesIndividually() {
        CompareDigests request = read(1);

        compared(request, 0, 1);
        assertThat(bench.replies).isEmpty();
        bench.respond(SECOND, request.request(request.reads().get(0)), NEWER);
        bench.respond(SECOND, NEWER);

        assertThat(bench.value()).isEqualTo("newer");
        assertThat(bench.storage.held).containsEntry(KEY, NEWER);
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @Test
    void hedgesBatchedReadAfterUsualDelay() {
        read(1);

        bench.advance(UNTIL_HEDGED);
        bench.respond(THIRD, HELD);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.shard.statistics().get(QuorumCounter.HEDGES)).isEqualTo(1);
        bench.advance(Duration.ofSeconds(1));
        assertThat(bench.calls.size()).as("pending requests after the deadline").isZero();
    }

    @Test
    void lateReplyCountsAndIsTraced() {
        CompareDigests request = read(1);
        bench.advance(UNTIL_HEDGED.plusMillis(1));

        compared(request, 1, 0);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.slowTrace().steps())
                .extracting(Trace.TracedCall::node, Trace.TracedCall::respondedMicros)
                .contains(tuple(SELF, 0), tuple(SECOND, 51_000));
    }

    @Test
    void readDelayedByStallIsTraced() {
        CompareDigests request = read(1);
        bench.freeze(Duration.ofMillis(60));

        compared(request, 1, 0);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.slowTrace().micros()).isEqualTo(60_000);
    }

    @Test
    void triesAnotherReplicaWhenBatchIsRejected() {
        CompareDigests request = read(1);

        bench.receive(SECOND, new PeerReply.Refused(request.id(), 1, new Failure.Overloaded("queue full")));
        bench.respond(THIRD, HELD);

        assertThat(bench.value()).isEqualTo("held");
    }

    @Test
    void batchedReadTimesOutAtItsOwnDeadline() {
        bench.submit(new ClientRequest.Get(1, 1, bench.nanos() + 5_000_000, KEY, Consistency.QUORUM));

        bench.advance(Duration.ofMillis(5));

        assertThat(bench.failure(Failure.Timeout.class).acknowledged()).isEqualTo(1);
    }

    @Test
    void expiredReadDoesNotTriggerHedgesForOthers() {
        bench.submit(new ClientRequest.Get(100, 1, bench.nanos(), KEY, Consistency.QUORUM));

        CompareDigests request = read(1);
        bench.advance(Duration.ofMillis(1));
        compared(request, 0b11, 0);

        assertThat(bench.replies).hasSize(2);
        assertThat(bench.sentTo(THIRD, PeerRequest.class)).isEmpty();
    }

    @Test
    void throwingCallbackDoesNotAffectOtherReads() {
        bench.shard.coordinate(new ClientRequest.Get(100, 1, bench.inFiveSeconds(), KEY, Consistency.QUORUM), reply -> {
            throw new IllegalStateException("injected fault");
        });

        compared(read(1), 0b11, 0);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void writeDoesNotOvertakeEarlierReads(Consistency.Named level) {
        bench.warmUp().get(Consistency.QUORUM);
        bench.put("later", level);

        assertThat(bench.sentTo(SECOND, Object.class))
                .satisfiesExactly(
                        first -> assertThat(first).isInstanceOf(CompareDigests.class),
                        second -> assertThat(second).isInstanceOf(PeerRequest.Store.class));
    }

    @Test
    void latencyProbeUsesOnlyOneRead() {
        for (int turn = 0; turn < 300; turn++) {
            compared(read(3), 0b111, 0);
        }

        assertThat(bench.sentTo(THIRD, CompareDigests.class))
                .isNotEmpty()
                .allSatisfy(probe -> assertThat(probe.reads()).hasSize(1));
    }

    @Test
    void replicaRepliesIndividuallyOnlyToMismatches() {
        Key absent = Key.of("cache", "absent");

        compare(expecting(11, KEY, HELD), expecting(12, KEY, NEWER), expecting(13, absent, HELD));

        assertThat(bench.sent)
                .extracting(ShardTestBench.Sent::message)
                .containsExactlyInAnyOrder(
                        new DigestsCompared(10, 1, 0b001, 0b110, null),
                        new PeerReply.DigestReply(12, 1, Digest.of(HELD)),
                        new PeerReply.DigestReply(13, 1, null));
    }

    @Test
    void slowStorageReadDoesNotDelayMatchMask() {
        bench.storage.isSlow = true;

        compare(expecting(11, KEY, HELD));
        assertThat(bench.lastTo(SECOND, DigestsCompared.class).others()).isEqualTo(1);
        bench.storage.catchUp();

        assertThat(bench.lastTo(SECOND, PeerReply.DigestReply.class).id()).isEqualTo(11);
    }

    @Test
    void unsettledCellBypassesBatchingOnBothSides() {
        storeBelowPromise();

        compare(expecting(11, KEY, HELD));
        bench.get(Consistency.QUORUM);
        bench.advance(Duration.ZERO);

        assertThat(bench.lastTo(SECOND, DigestsCompared.class).matching()).isZero();
        assertThat(bench.lastTo(SECOND, PeerReply.DigestReply.class).settledState())
                .isEqualTo(PeerReply.SettledState.UNSETTLED);
        assertThat(bench.sentTo(SECOND, CompareDigests.class)).isEmpty();
        assertThat(bench.sentTo(SECOND, PeerRequest.ReadDigest.class)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void diskReadsStayInTheirBatchWhicheverReplicaIsFaster(boolean isPeerFaster) {
        CompareDigests request = readFromDisk(3);
        Runnable peer = () -> request.reads().forEach(read -> bench.respond(SECOND, request.request(read), HELD));
        Runnable local = bench.storage::catchUp;

        (isPeerFaster ? peer : local).run();
        assertThat(bench.replies).isEmpty();
        assertThat(bench.calls.size()).isOne();
        (isPeerFaster ? local : peer).run();

        assertThat(bench.replies).hasSize(3);
        assertThat(bench.sent).hasSize(1);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void diskReadWorksWithPeerThatAlwaysSendsTheMask() {
        CompareDigests request = readFromDisk(1);

        compared(request, 0, 1);
        bench.storage.catchUp();
        respond(request, HELD);

        assertThat(bench.value()).isEqualTo("held");
    }

    @Test
    void diskReadRepairsStaleLocalCell() {
        respond(readFromDisk(1), NEWER);
        bench.storage.catchUp();
        bench.respond(SECOND, NEWER);
        bench.storage.catchUp();

        assertThat(bench.value()).isEqualTo("newer");
        assertThat(bench.storage.held).containsEntry(KEY, NEWER);
    }

    @Test
    void duplicateReplyDoesNotCountAsSecondReplica() {
        CompareDigests request = readFromDisk(1);

        respond(request, HELD);
        respond(request, HELD);

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void diskReadDoesNotReturnCellThatIsUnsettledLocally() {
        storeBelowPromise();

        respond(readFromDisk(1), HELD);
        bench.storage.catchUp();

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void diskReadDoesNotReturnCellThatIsUnsettledOnPeer() {
        long id = readFromDisk(1).reads().getFirst().id();

        bench.receive(SECOND, new PeerReply.DigestReply(id, 1, Digest.of(HELD), PeerReply.SettledState.UNSETTLED));
        bench.storage.catchUp();

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void diskReadConfirmsExpiryThroughPaxos() {
        Cell expiring = new Cell.Live(HELD.version(), WALL_MILLIS + 5, HELD.value());
        bench.storage.held.put(KEY, expiring);
        respond(readFromDisk(1), expiring);

        bench.advance(Duration.ofMillis(10));
        bench.storage.catchUp();

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void diskReadValidatesTags() {
        Cell tagged = HELD.withValue(TagEnvelope.wrap(HELD.value(), List.of(new TagGeneration("tag", 1))));
        bench.storage.held.put(KEY, tagged);

        respond(readFromDisk(1), tagged);
        bench.storage.catchUp();

        assertThat(bench.replies).isEmpty();
    }

    @Test
    void diskReadRestartsIfItsPartitionHasMoved() {
        respond(readFromDisk(1), HELD);

        bench.moveRing(Layouts.owning(2, Layouts.members(4), Layouts.nodes(2, 3, 4)));
        bench.storage.catchUp();

        assertThat(bench.replies).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.REROUTES)).isOne();
    }

    @Test
    void replacesLocalReplicaThatCannotRead() {
        bench.storage.fault = StorageFault.DAMAGED;
        CompareDigests request = readFromDisk(1);

        bench.storage.catchUp();
        bench.respond(THIRD, HELD);
        respond(request, HELD);

        assertThat(bench.value()).isEqualTo("held");
    }

    @Test
    void hedgesStalledLocalDiskAndTracesTheEarlierReply() {
        CompareDigests request = readFromDisk(1);
        bench.advance(Duration.ofMillis(3));
        respond(request, HELD);

        bench.advance(UNTIL_HEDGED.multipliedBy(2));
        bench.respond(THIRD, HELD);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.slowTrace().steps())
                .extracting(Trace.TracedCall::node, Trace.TracedCall::respondedMicros)
                .contains(tuple(SECOND, 3_000));
    }

    @Test
    void replicaSendsNoMaskWithoutExpectedDigests() {
        compare(new CompareDigests.Read(11, 1, KEY, true, Digest.ABSENT));

        assertThat(bench.sent)
                .extracting(ShardTestBench.Sent::message)
                .containsExactly(new PeerReply.DigestReply(11, 1, Digest.of(HELD)));
    }

    /** Starts reads whose local cell arrives when the storage catches up. */
    private CompareDigests readFromDisk(int times) {
        bench.storage.isInMemory = false;
        bench.storage.hasVersions = true;
        bench.storage.isSlow = true;
        return read(times);
    }

    private void respond(CompareDigests request, Cell held) {
        bench.respond(SECOND, request.request(request.reads().getFirst()), held);
    }

    private void storeBelowPromise() {
        bench.storage.held.clear();
        bench.receive(
                THIRD,
                new PeerRequest.Prepare(1, 1, bench.inFiveSeconds(), KEY, version(WALL_MILLIS + 5, THIRD), null));
        bench.receive(THIRD, new PeerRequest.Write(2, 1, bench.inFiveSeconds(), KEY, HELD));
    }

    private static CompareDigests.Read expecting(long id, Key key, Cell cell) {
        return new CompareDigests.Read(id, 1, key, true, Digest.of(cell));
    }

    private void compare(CompareDigests.Read... reads) {
        bench.receive(SECOND, new CompareDigests(10, 1, bench.inFiveSeconds(), List.of(reads)));
    }
}

package io.murmur.quorum.read;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.SELF;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.spi.Storage.StorageFault;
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

    /** Starts reads in one event-loop iteration, and returns the requests that the second replica gets. */
    private List<PeerRequest> read(int times) {
        int before = bench.sentTo(SECOND, PeerRequest.class).size();
        for (int id = 0; id < times; id++) {
            bench.coordinate(new ClientRequest.Get(id, 1, bench.inFiveSeconds(), KEY, Consistency.QUORUM));
        }
        bench.endTask();
        return bench.sentTo(SECOND, PeerRequest.class).stream().skip(before).toList();
    }

    private void confirm(List<PeerRequest> requests) {
        bench.receive(
                SECOND,
                ReplyBatch.of(requests.stream()
                        .<PeerReply>map(request -> new PeerReply.DigestReply(request.id(), 1, Digest.of(HELD)))
                        .toList()));
    }

    @Test
    void readsOfOneIterationShareRequestAndReply() {
        List<PeerRequest> requests = read(3);
        assertThat(bench.batches).hasSize(1);
        assertThat(bench.shard.pendingCalls()).isEqualTo(3);

        confirm(requests);

        assertThat(bench.replies).hasSize(3);
        assertThat(bench.shard.statistics().get(QuorumCounter.READS)).isEqualTo(3);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void splitsBatchAtMaxParts() {
        confirm(read(PeerMessage.MAX_PARTS + 2));

        assertThat(bench.batches)
                .extracting(sent -> ((RequestBatch) sent.message()).requests().size())
                .containsExactly(PeerMessage.MAX_PARTS, 2);
        assertThat(bench.replies).hasSize(PeerMessage.MAX_PARTS + 2);
    }

    @Test
    void completesThousandsOfReadsInFlight() {
        confirm(read(10_000));

        assertThat(bench.replies).hasSize(10_000);
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void countsReplicaAgainAfterItHasRejectedADuplicate() {
        List<PeerRequest> requests = readFromDisk(1);
        confirm(requests);
        bench.reject(SECOND, new Failure.Overloaded("queue full"));
        confirm(requests);
        bench.storage.catchUp();

        assertThat(bench.value()).isEqualTo("held");
    }

    @Test
    void combinesPartialRepliesAndIgnoresDuplicates() {
        List<PeerRequest> requests = read(2);

        confirm(requests.subList(1, 2));
        confirm(requests.subList(1, 2));
        assertThat(bench.replies).hasSize(1);

        confirm(requests);
        assertThat(bench.replies).hasSize(2);
    }

    @Test
    void mismatchedReadContinuesIndividually() {
        List<PeerRequest> requests = read(1);

        bench.respond(SECOND, requests.getFirst(), NEWER);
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
        List<PeerRequest> requests = read(1);
        bench.advance(UNTIL_HEDGED.plusMillis(1));

        confirm(requests);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.slowTrace().steps())
                .extracting(Trace.TracedCall::node, Trace.TracedCall::respondedMicros)
                .contains(tuple(SELF, 0), tuple(SECOND, 51_000));
    }

    @Test
    void readDelayedByStallIsTraced() {
        List<PeerRequest> requests = read(1);
        bench.freeze(Duration.ofMillis(60));

        confirm(requests);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.slowTrace().micros()).isEqualTo(60_000);
    }

    @Test
    void triesAnotherReplicaWhenBatchIsRejected() {
        List<PeerRequest> requests = read(1);

        bench.receive(SECOND, new PeerReply.Refused(requests.getFirst().id(), 1, new Failure.Overloaded("queue full")));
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

        List<PeerRequest> requests = read(1);
        bench.advance(Duration.ofMillis(1));
        confirm(requests);

        assertThat(bench.replies).hasSize(2);
        assertThat(bench.sentTo(THIRD, PeerRequest.class)).isEmpty();
    }

    @Test
    void throwingCallbackDoesNotAffectOtherReads() {
        bench.shard.coordinate(new ClientRequest.Get(100, 1, bench.inFiveSeconds(), KEY, Consistency.QUORUM), reply -> {
            throw new IllegalStateException("injected fault");
        });

        assertThatThrownBy(() -> confirm(read(1))).hasMessage("injected fault");

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void writeDoesNotOvertakeEarlierReads(Consistency.Named level) {
        // The fast path needs a cell below the first ballot of this millisecond.
        bench.storage.held.put(KEY, live(WALL_MILLIS - 1, "held"));
        bench.warmUp().coordinate(new ClientRequest.Get(0, 1, bench.inFiveSeconds(), KEY, Consistency.QUORUM));
        bench.put("later", level);

        assertThat(bench.sentTo(SECOND, Object.class))
                .satisfiesExactly(
                        first -> assertThat(first).isInstanceOf(PeerRequest.ReadDigest.class),
                        second -> assertThat(second).isInstanceOf(PeerRequest.Store.class));
    }

    @Test
    void latencyProbeUsesOnlyOneRead() {
        for (int turn = 0; turn < 300; turn++) {
            confirm(read(3));
        }

        assertThat(bench.sentTo(THIRD, PeerRequest.class)).isNotEmpty();
        assertThat(bench.batches).noneMatch(sent -> sent.to().equals(THIRD));
    }

    @Test
    void replicaRepliesInOneMessage() {
        serve(KEY, Key.of("cache", "absent"));

        assertThat(bench.batches).hasSize(1);
        assertThat(bench.sentTo(SECOND, Object.class))
                .containsExactly(
                        new PeerReply.DigestReply(0, 1, Digest.of(HELD)), new PeerReply.DigestReply(1, 1, null));
    }

    @Test
    void slowStorageReadDoesNotDelayOtherReplies() {
        bench.storage.isSlow = true;
        serve(Key.of("cache", "on disk"), KEY);
        assertThat(bench.sentTo(SECOND, PeerReply.class))
                .extracting(PeerReply::id)
                .containsExactly(1L);

        bench.storage.catchUp();

        assertThat(bench.sentTo(SECOND, PeerReply.class))
                .extracting(PeerReply::id)
                .containsExactly(1L, 0L);
    }

    @Test
    void unsettledCellInMemoryCountsOnNeitherSide() {
        storeBelowPromise();
        serve(KEY);
        confirm(read(1));

        assertThat(bench.lastTo(SECOND, PeerReply.DigestReply.class).settledState())
                .isEqualTo(PeerReply.SettledState.UNSETTLED);
        assertThat(bench.replies).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void diskReadsStayInTheirBatchWhicheverReplicaIsFaster(boolean isPeerFaster) {
        List<PeerRequest> requests = readFromDisk(3);
        Runnable peer = () -> confirm(requests);
        Runnable local = bench.storage::catchUp;

        (isPeerFaster ? peer : local).run();
        assertThat(bench.replies).isEmpty();
        (isPeerFaster ? local : peer).run();

        assertThat(bench.replies).hasSize(3);
        assertThat(bench.batches).hasSize(1);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.calls.size()).isZero();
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
        List<PeerRequest> requests = readFromDisk(1);

        respond(requests, HELD);
        respond(requests, HELD);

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
        long id = readFromDisk(1).getFirst().id();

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
        bench.shard.ringChanged();
        bench.storage.catchUp();

        assertThat(bench.replies).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.REROUTES)).isOne();
    }

    @Test
    void replacesLocalReplicaThatCannotRead() {
        bench.storage.fault = StorageFault.DAMAGED;
        List<PeerRequest> requests = readFromDisk(1);

        bench.storage.catchUp();
        bench.respond(THIRD, HELD);
        respond(requests, HELD);

        assertThat(bench.value()).isEqualTo("held");
    }

    @Test
    void hedgesStalledLocalDiskAndTracesTheEarlierReply() {
        List<PeerRequest> requests = readFromDisk(1);
        bench.advance(Duration.ofMillis(3));
        respond(requests, HELD);

        bench.advance(UNTIL_HEDGED.multipliedBy(2));
        bench.respond(THIRD, HELD);

        assertThat(bench.value()).isEqualTo("held");
        assertThat(bench.slowTrace().steps())
                .extracting(Trace.TracedCall::node, Trace.TracedCall::respondedMicros)
                .contains(tuple(SECOND, 3_000));
    }

    /** Starts reads whose local cell arrives when the storage catches up. */
    private List<PeerRequest> readFromDisk(int times) {
        bench.storage.isInMemory = false;
        bench.storage.hasVersions = true;
        bench.storage.isSlow = true;
        return read(times);
    }

    private void respond(List<PeerRequest> requests, Cell held) {
        bench.respond(SECOND, requests.getFirst(), held);
    }

    private void storeBelowPromise() {
        bench.storage.held.clear();
        bench.receive(
                THIRD,
                new PeerRequest.Prepare(1, 1, bench.inFiveSeconds(), KEY, version(WALL_MILLIS + 5, THIRD), null));
        bench.receive(THIRD, new PeerRequest.Write(2, 1, bench.inFiveSeconds(), KEY, HELD));
    }

    private void serve(Key... keys) {
        bench.receive(
                SECOND,
                RequestBatch.of(IntStream.range(0, keys.length)
                        .<PeerRequest>mapToObj(id -> new PeerRequest.ReadDigest(id, 1, bench.inFiveSeconds(), keys[id]))
                        .toList()));
    }
}

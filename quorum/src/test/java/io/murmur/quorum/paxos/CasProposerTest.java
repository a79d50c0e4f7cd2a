package io.murmur.quorum.paxos;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.live;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.CellId;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.ReadReply;
import io.murmur.peer.PeerReply.SettledState;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Accept;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.peer.PeerRequest.Read;
import io.murmur.peer.PeerRequest.ReadDigest;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the coordinator's side of atomic operations. The local node is the first of three replicas. Each test runs with
 * and without the near replica, unless it depends on a first round that has both phases.
 */
@ParameterizedClass(name = "near replica: {0}")
@ValueSource(booleans = {true, false})
class CasProposerTest {

    private final List<CasOutcome<String>> outcomes = new ArrayList<>();
    private final boolean usesNearReplica;
    private ShardTestBench bench;

    CasProposerTest(boolean usesNearReplica) {
        this.usesNearReplica = usesNearReplica;
        bench = new ShardTestBench().withNearReplica(usesNearReplica);
    }

    /** Appends to the value atomically. The operation's result is the previous value. */
    private void append(String letters) {
        change((current, now) -> new UpdateFunction.Update.Put<>(
                TypedValue.string(bytes(text(current) + letters)), Cell.NEVER, text(current)));
    }

    private void readAtomically() {
        change((current, now) -> new UpdateFunction.Update.Keep<>(text(current)));
    }

    private void change(UpdateFunction<String> change) {
        bench.shard.update(KEY, bench.inFiveSeconds(), change, outcomes::add);
        bench.endTask();
        bench.advance(Duration.ZERO);
    }

    private static String text(Cell.@Nullable Live cell) {
        return cell == null ? "" : new String(cell.bytes(), StandardCharsets.UTF_8);
    }

    private Prepare prepare(NodeId replica) {
        return bench.lastTo(replica, Prepare.class);
    }

    private Accept accept(NodeId replica) {
        return bench.lastTo(replica, Accept.class);
    }

    private void promise(NodeId replica, @Nullable Cell held) {
        bench.promise(replica, held);
    }

    private void accepts(NodeId replica) {
        bench.receive(replica, new PeerReply.Accepted(accept(replica).id(), 1));
    }

    private void preempt(NodeId replica, long id, Version version) {
        bench.receive(replica, new PeerReply.BallotRejected(id, 1, version));
    }

    private CasOutcome.Done<String> done(int index) {
        assertThat(outcomes.get(index)).isInstanceOf(CasOutcome.Done.class);
        return (CasOutcome.Done<String>) outcomes.get(index);
    }

    private Failure failure() {
        assertThat(outcomes).hasSize(1);
        return ((CasOutcome.Failed<String>) outcomes.get(0)).failure();
    }

    /** Redis clients may send a delete without waiting, and then read over another connection. */
    @Test
    void readWaitsForEarlierAtomicOperation() {
        append("x");
        bench.get(Consistency.ONE);
        promise(SECOND, null);
        assertThat(bench.replies).isEmpty();

        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("x");
    }

    @Test
    void readWaitForAtomicOperationIsBounded() {
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "old"));
        append("x");
        bench.get(Consistency.ONE);

        bench.advance(Duration.ofMillis(400));

        assertThat(bench.value()).isEqualTo("old");
        assertThat(outcomes).isEmpty();
        promise(SECOND, null);
        accepts(SECOND);
        assertThat(bench.replies).hasSize(1);
    }

    @Test
    void appliesToNewestCellAndCompletesOnMajorityAccept() {
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));

        append("b");
        promise(SECOND, live(WALL_MILLIS - 5, "x"));
        assertThat(outcomes).isEmpty();
        assertThat(text((Cell.Live) accept(THIRD).cell())).isEqualTo("xb");
        accepts(SECOND);

        assertThat(done(0).result()).isEqualTo("x");
        assertThat(done(0).version()).isEqualTo(prepare(SECOND).ballot());
        assertThat(text((Cell.Live) bench.storage.held.get(KEY))).isEqualTo("xb");
        assertThat(bench.shard.statistics().get(QuorumCounter.CHANGES)).isEqualTo(1);
        assertThat(bench.shard.pendingCalls()).isZero();
    }

    @Test
    void waitsLongerForPromisesWithLargeCell() {
        bench.withoutNearReplica();
        Cell large = live(WALL_MILLIS - 9, "x".repeat(4 << 20));
        bench.storage.held.put(KEY, large);
        append("y");
        Prepare first = prepare(SECOND);

        bench.advance(Duration.ofMillis(600));

        assertThat(prepare(SECOND)).isEqualTo(first);
        bench.advance(Duration.ofMillis(200));
        assertThat(prepare(SECOND)).isNotEqualTo(first);
    }

    @Test
    void waitsLongerForAcceptanceOfLargeCell() {
        append("x".repeat(4 << 20));
        promise(SECOND, null);

        bench.advance(Duration.ofMillis(600));
        accepts(SECOND);

        assertThat(done(0).result()).isEmpty();
    }

    @Test
    void ignoresPromisesAfterStallPastDeadline() {
        bench.withoutNearReplica();
        append("b");
        bench.freeze(Duration.ofSeconds(15));

        promise(SECOND, null);

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sentTo(THIRD, Accept.class)).isEmpty();
        assertThat(bench.shard.pendingCalls()).isZero();
        bench.advance(Duration.ZERO);
        assertThat(outcomes).hasSize(1);
    }

    /** Appends like a Redis client: with a long deadline and no operation id to deduplicate retries. */
    private void appendWithLongDeadline(String letters, boolean isNearReplicaUsed) {
        bench = new ShardTestBench(
                        Layouts.ring(3), settings -> ShardTestBench.withTimeouts(settings, Duration.ofSeconds(20)))
                .withNearReplica(isNearReplicaUsed);
        bench.shard.update(
                KEY,
                bench.nanos() + Duration.ofSeconds(20).toNanos(),
                (current, now) -> new UpdateFunction.Update.Put<>(
                        TypedValue.string(bytes(text(current) + letters)), Cell.NEVER, text(current)),
                outcomes::add);
        bench.endTask();
        bench.advance(Duration.ZERO);
    }

    @Test
    void doesNotApplyOperationWithoutIdAfterClientMayHaveRetried() {
        appendWithLongDeadline("b", false);
        bench.freeze(Duration.ofSeconds(2));

        promise(SECOND, null);

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sentTo(THIRD, Accept.class)).isEmpty();
    }

    @Test
    void reportsSuccessOfInDoubtOperationAfterStall() {
        appendWithLongDeadline("b", usesNearReplica);
        promise(SECOND, null);
        Cell written = accept(SECOND).cell();
        bench.freeze(Duration.ofSeconds(15));
        bench.advance(Duration.ZERO);

        promise(SECOND, written);
        accepts(SECOND);

        assertThat(done(0).result()).isEmpty();
    }

    /** Until then, another proposer could find the cell on one replica and build on it. */
    @Test
    void reportsNoEffectOnlyAfterProposalIsSuperseded() {
        appendWithLongDeadline("b", false);
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));
        promise(SECOND, live(WALL_MILLIS - 9, "a"));
        bench.freeze(Duration.ofSeconds(15));
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));
        bench.advance(Duration.ZERO);

        promise(SECOND, live(WALL_MILLIS - 9, "a"));
        assertThat(outcomes).isEmpty();
        assertThat(text((Cell.Live) accept(THIRD).cell())).isEqualTo("a");
        accepts(SECOND);

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void doesNotStartExpiredOperation() {
        bench.shard.update(
                KEY,
                bench.nanos(),
                (current, now) -> new UpdateFunction.Update.Put<>(TypedValue.string(bytes("b")), Cell.NEVER, ""),
                outcomes::add);
        bench.endTask();

        assertThat(failure().effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sent).isEmpty();
    }

    @Test
    void readArrivingAfterPrepareWaitsForNextRound() {
        bench.withoutNearReplica();
        Cell previous = live(WALL_MILLIS - 9, "a");
        bench.storage.held.put(KEY, previous);
        readAtomically();
        long asked = prepare(SECOND).id();
        Cell now = live(WALL_MILLIS - 5, "b");
        bench.storage.held.put(KEY, now);
        readAtomically();

        promise(SECOND, previous);

        assertThat(outcomes).hasSize(1);
        assertThat(prepare(SECOND).id()).isNotEqualTo(asked);
        promise(SECOND, now);
        assertThat(done(1).result()).isEqualTo("b");
    }

    /** Proposes a batch that is large enough to delay the next round, and returns the reply that completes it. */
    private PeerReply proposeLargeBatch(Duration roundTrip) {
        bench.withoutNearReplica();
        List.of("a", "b", "c", "d").forEach(this::append);
        promise(SECOND, null);
        PeerReply accepted = new PeerReply.Accepted(accept(SECOND).id(), 1);
        bench.advance(roundTrip);
        bench.sent.clear();
        return accepted;
    }

    private void submitTransactionStep() {
        TransactionStep<String> step = (current, now) -> new UpdateFunction.Update.Keep<>(text(current));
        change(step);
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "20, 5"})
    void batchDelayLastsOneRoundTripAndAtMostFiveMillis(long roundTripMillis, long delayMillis) {
        bench.receive(SECOND, proposeLargeBatch(Duration.ofMillis(roundTripMillis)));
        append("e");

        bench.advance(Duration.ofMillis(delayMillis).minusNanos(1));
        assertThat(bench.sent).isEmpty();
        bench.advance(Duration.ofNanos(1));
        assertThat(bench.sent).isNotEmpty();
    }

    @Test
    void transactionStepEndsBatchDelay() {
        bench.receive(SECOND, proposeLargeBatch(Duration.ofMillis(2)));
        append("e");
        assertThat(bench.sent).isEmpty();

        submitTransactionStep();
        bench.advance(Duration.ZERO);

        assertThat(bench.sent).isNotEmpty();
    }

    @Test
    void queuedTransactionStepPreventsBatchDelay() {
        PeerReply accepted = proposeLargeBatch(Duration.ofMillis(2));
        submitTransactionStep();
        assertThat(bench.sent).isEmpty();

        bench.receive(SECOND, accepted);

        assertThat(bench.sent).isNotEmpty();
    }

    @Test
    void thirdConsecutiveOperationSkipsPrepare() {
        bench.withoutNearReplica();
        append("a");
        promise(SECOND, null);
        assertThat(accept(SECOND).next()).isNull();
        accepts(SECOND);
        append("b");
        promise(SECOND, bench.storage.held.get(KEY));
        Version next = accept(SECOND).next();
        assertThat(next).isNotNull();
        accepts(SECOND);
        int prepares = bench.sentTo(SECOND, Prepare.class).size();

        append("c");
        assertThat(accept(SECOND).cell().version()).isEqualTo(next);
        accepts(SECOND);

        assertThat(done(2).result()).isEqualTo("ab");
        assertThat(bench.sentTo(SECOND, Prepare.class)).hasSize(prepares);
        assertThat(bench.shard.statistics().get(QuorumCounter.CHANGES_IN_ONE_TRIP))
                .isEqualTo(1);
    }

    @Test
    void preparesAgainWhenPreparedBallotIsPreempted() {
        bench.withoutNearReplica();
        append("a");
        promise(SECOND, null);
        accepts(SECOND);
        append("b");
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        Cell greater = live(WALL_MILLIS + 50, "other");

        bench.storage.held.put(KEY, greater);
        append("c");
        preempt(SECOND, accept(SECOND).id(), greater.version());
        preempt(THIRD, accept(THIRD).id(), greater.version());
        bench.advance(Duration.ofMillis(100));
        promise(SECOND, greater);
        accepts(SECOND);

        assertThat(done(2).result()).isEqualTo("other");
    }

    @Test
    void localPlainWriteDropsPreparedBallot() {
        bench.withoutNearReplica();
        append("a");
        promise(SECOND, null);
        accepts(SECOND);
        append("b");
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        int accepts = bench.sentTo(SECOND, Accept.class).size();

        bench.put("x", Consistency.TWO);
        append("c");

        assertThat(bench.sentTo(SECOND, Accept.class)).hasSize(accepts);
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        assertThat(done(2).result()).isEqualTo("x");
    }

    /** Replicas would reject the prepared ballot, and the operation's outcome would be unknown. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void clearDropsPreparedBallots(boolean isByThisNode) {
        bench.withoutNearReplica();
        append("a");
        promise(SECOND, null);
        accepts(SECOND);
        append("b");
        promise(SECOND, bench.storage.held.get(KEY));
        accepts(SECOND);
        int accepts = bench.sentTo(SECOND, Accept.class).size();

        if (isByThisNode) {
            bench.submit(new ClientRequest.Clear(9, 1, bench.inFiveSeconds(), KEY.cache(), null));
        } else {
            int firstSlot = bench.ring.firstSlot(bench.ring.partitionOf(KEY.slot()));
            Key rangeTombstone =
                    RangeTombstone.key(KEY.cache(), firstSlot, firstSlot + bench.ring.slotsPerPartition() - 1);
            Cell cleared = RangeTombstone.cell(version(WALL_MILLIS + 1, SECOND));
            bench.receive(SECOND, new Write(9, 1, bench.inFiveSeconds(), rangeTombstone, cleared));
        }
        append("c");

        assertThat(bench.sentTo(SECOND, Accept.class)).hasSize(accepts);
        assertThat(bench.lastTo(SECOND, Prepare.class).key()).isEqualTo(KEY);
    }

    @Test
    void skipsAcceptForUnchangedSettledCell() {
        Cell cell = live(WALL_MILLIS - 9, "a");
        bench.storage.held.put(KEY, cell);

        readAtomically();
        promise(SECOND, cell);

        assertThat(done(0)).isEqualTo(new CasOutcome.Done<>("a", cell.version(), 2));
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    @Test
    void reusesBallotOfReadOnlyOperation() {
        bench.withoutNearReplica();
        Cell cell = live(WALL_MILLIS - 9, "a");
        bench.storage.held.put(KEY, cell);
        readAtomically();
        promise(SECOND, cell);
        Version ballot = prepare(SECOND).ballot();

        append("b");
        accepts(SECOND);

        assertThat(accept(SECOND).cell().version()).isEqualTo(ballot);
        assertThat(done(1).result()).isEqualTo("a");
        assertThat(bench.sentTo(SECOND, Prepare.class)).hasSize(1);
    }

    /** A replica that missed such a tombstone would keep the value after the others have purged it. */
    @ParameterizedTest
    @CsvSource({"3900, true", "4100, false"})
    void reusesBallotOnlyWhileItsTombstoneIsFarFromBeingPurged(long ageMillis, boolean isReused) {
        bench = new ShardTestBench(
                        Layouts.ring(3), settings -> QuorumSettings.of(settings.caches(), 0, 1, Duration.ofSeconds(8)))
                .withoutNearReplica();
        Cell cell = live(WALL_MILLIS - 9, "a");
        bench.storage.held.put(KEY, cell);
        readAtomically();
        promise(SECOND, cell);
        bench.advance(Duration.ofMillis(ageMillis));

        change((current, now) -> new UpdateFunction.Update.Remove<>(text(current)));

        assertThat(bench.lastTo(SECOND, PeerRequest.class)).isInstanceOf(isReused ? Accept.class : Prepare.class);
    }

    @Test
    void reacceptsMinorityCellBeforeReturningIt() {
        readAtomically();
        promise(SECOND, live(WALL_MILLIS - 9, "a"));
        assertThat(outcomes).isEmpty();
        accepts(SECOND);

        assertThat(done(0).result()).isEqualTo("a");
        assertThat(text((Cell.Live) accept(SECOND).cell())).isEqualTo("a");
    }

    @Test
    void replacesRecentlyExpiredValueWithTombstone() {
        Cell expired =
                new Cell.Live(version(WALL_MILLIS - 100, SECOND), WALL_MILLIS - 10, TypedValue.string(bytes("a")));
        bench.storage.held.put(KEY, expired);

        readAtomically();
        promise(SECOND, expired);
        assertThat(accept(SECOND).cell()).isInstanceOf(Cell.Tombstone.class);
        accepts(SECOND);

        assertThat(done(0).result()).isEmpty();
    }

    @Test
    void longExpiredValueNeedsNoTombstone() {
        Cell expired =
                new Cell.Live(version(WALL_MILLIS - 9_000, SECOND), WALL_MILLIS - 8_000, TypedValue.string(bytes("a")));
        bench.storage.held.put(KEY, expired);

        readAtomically();
        promise(SECOND, expired);

        assertThat(done(0).result()).isEmpty();
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    @Test
    void removalWritesTombstone() {
        bench.storage.held.put(KEY, live(WALL_MILLIS - 9, "a"));

        change((current, now) -> new UpdateFunction.Update.Remove<>(text(current)));
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(done(0).result()).isEqualTo("a");
        assertThat(bench.storage.held.get(KEY)).isInstanceOf(Cell.Tombstone.class);
    }

    @Test
    void batchesQueuedOperationsInOrder() {
        bench.withoutNearReplica();
        append("a");
        append("b");
        readAtomically();
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(outcomes).hasSize(3);
        assertThat(List.of(done(0).result(), done(1).result(), done(2).result()))
                .containsExactly("", "a", "ab");
        assertThat(bench.sentTo(SECOND, Accept.class)).hasSize(1);
        assertThat(bench.shard.statistics().get(QuorumCounter.CHANGES_COMBINED)).isEqualTo(2);
    }

    @Test
    void limitsTheQueueOfAKeyOnlyForClientsThatCanRetry() {
        for (int i = 0; i < 5000; i++) {
            readAtomically();
        }

        assertThat(bench.shard.pendingCalls()).isEqualTo(5000);

        IdempotencyKey origin = new IdempotencyKey(version(WALL_MILLIS, THIRD), bench.nanos(), false, 7);
        UpdateFunction<String> read = (current, now) -> new UpdateFunction.Update.Keep<>(text(current));
        bench.shard.submit(
                new AtomicRequest.OneKey<>(KEY, Consistency.SERIAL, bench.nanos(), bench.inFiveSeconds(), origin, read),
                outcomes::add);
        bench.endTask();

        assertThat(failure()).isInstanceOf(Failure.Overloaded.class);
    }

    @Test
    void retriesWithHigherBallotWhenPreempted() {
        Version greater = version(WALL_MILLIS + 60, THIRD);
        append("a");
        bench.preempt(SECOND, greater);
        bench.preempt(THIRD, greater);
        bench.advance(Duration.ofMillis(2));

        assertThat(prepare(SECOND).ballot()).isGreaterThan(greater);
        promise(SECOND, null);
        accepts(SECOND);
        assertThat(done(0).result()).isEmpty();
        assertThat(bench.shard.statistics().get(QuorumCounter.CHANGE_CONFLICTS)).isEqualTo(1);
        assertThat(bench.shard.hotKeys().snapshot(bench.nanos()).contended())
                .singleElement()
                .satisfies(contended -> {
                    assertThat(contended.key()).isEqualTo(KEY.bytes());
                    assertThat(contended.sum()).isOne();
                });
    }

    @Test
    void prepareTimeoutHasNoEffect() {
        bench.withoutNearReplica();
        append("a");
        bench.advance(Duration.ofSeconds(2));

        assertThat(failure()).isEqualTo(new Failure.Timeout(1, 2, Effect.NONE));
        assertThat(bench.pendingTimers()).isZero();
        assertThat(bench.calls.size()).isZero();
    }

    @Test
    void acceptTimeoutHasUnknownEffect() {
        append("a");
        promise(SECOND, null);
        bench.advance(Duration.ofSeconds(2));

        assertThat(failure().effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.shard.statistics().get(QuorumCounter.CHANGES_UNKNOWN)).isEqualTo(1);
    }

    @Test
    void doesNotReapplyOperationWhoseCellIsFound() {
        append("a");
        promise(SECOND, null);
        Cell own = accept(SECOND).cell();
        bench.advance(Duration.ofMillis(300));
        promise(SECOND, own);
        accepts(SECOND);

        assertThat(done(0).result()).isEmpty();
        assertThat(text((Cell.Live) accept(SECOND).cell())).isEqualTo("a");
    }

    @Test
    void storesHintForUnreachableReplica() {
        bench.dead.add(THIRD);

        append("a");
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(bench.hints.owners()).containsExactly(THIRD);
        assertThat(bench.hints.valuesFor(THIRD)).containsExactly("a");
    }

    @Test
    void storesHintForReplicaWithNewerRing() {
        append("a");
        promise(SECOND, null);
        bench.receive(THIRD, new PeerReply.Refused(accept(THIRD).id(), 2, new Failure.StaleRing(2, Effect.NONE)));
        accepts(SECOND);

        assertThat(bench.hints.valuesFor(THIRD)).containsExactly("a");
    }

    /** Such a hint could never be delivered, and would be redirected only under the next ring. */
    @Test
    void storesNoHintForReplicaThatHasLeft() {
        append("a");
        promise(SECOND, null);
        accepts(SECOND);
        bench.adopt(Layouts.owning(2, Layouts.members(2), Layouts.nodes(1, 2)));
        bench.advance(Duration.ofSeconds(10));

        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
        assertThat(bench.hints.valuesFor(THIRD)).isEmpty();
    }

    @Test
    void storesHintOfTransactionOnlyForNodeInTheRing() {
        bench.adopt(Layouts.owning(2, Layouts.members(2), Layouts.nodes(1, 2)));
        bench.shard.storeHint(SECOND, KEY, live(1, "a"));
        bench.shard.storeHint(THIRD, KEY, live(1, "a"));

        assertThat(bench.hints.valuesFor(SECOND)).containsExactly("a");
        assertThat(bench.hints.valuesFor(THIRD)).isEmpty();
    }

    @Test
    void unavailableWithoutMajority() {
        bench.dead.addAll(List.of(SECOND, THIRD));

        append("a");
        bench.advancePastGracePeriod();

        assertThat(failure()).isEqualTo(new Failure.Unavailable(1, 2));
    }

    @Test
    void rejectsOversizedResult() {
        bench = new ShardTestBench(
                        Layouts.ring(3),
                        settings -> ShardTestBench.withBounds(settings, new Limits(100, 3), 100, 1_000))
                .withNearReplica(usesNearReplica);
        append("abcd");
        promise(SECOND, null);

        assertThat(failure()).isInstanceOf(Failure.BadRequest.class);
        assertThat(bench.shard.pendingCalls()).isZero();
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    @Test
    void throwingCallbackDoesNotAffectOtherOperations() {
        bench.withoutNearReplica();
        append("a");
        UpdateFunction<String> keep = (current, now) -> new UpdateFunction.Update.Keep<>(text(current));
        bench.shard.update(KEY, bench.inFiveSeconds(), keep, outcome -> {
            throw new IllegalStateException("injected callback failure");
        });
        bench.endTask();
        readAtomically();
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(done(1).result()).isEqualTo("a");
        readAtomically();
        promise(SECOND, bench.storage.held.get(KEY));
        assertThat(done(2).result()).isEqualTo("a");
    }

    /** Checks an in-doubt proposal: all replicas reject it, but node 2 turns out to hold the cell. */
    private void assertInDoubtProposalAppliesOnce(Consumer<Accept> rejection) {
        Version others = version(WALL_MILLIS + 2, THIRD);
        append("a");
        bench.receive(THIRD, new Prepare(7, 1, bench.inFiveSeconds(), KEY, others, null));
        promise(SECOND, null);
        Cell first = accept(SECOND).cell();
        assertThat(bench.storage.held).isEmpty();
        preempt(THIRD, accept(THIRD).id(), others);
        rejection.accept(accept(SECOND));

        bench.advance(Duration.ofMillis(100));
        promise(SECOND, first);
        accepts(SECOND);

        assertThat(done(0).result()).isEmpty();
        assertThat(text((Cell.Live) bench.storage.held.get(KEY))).isEqualTo("a");
    }

    @Test
    void rejectionByPromiseFloorLeavesProposalInDoubt() {
        assertInDoubtProposalAppliesOnce(accept ->
                preempt(SECOND, accept.id(), new Version(accept.cell().version().timestamp(), NodeId.GREATEST)));
    }

    @Test
    void staleRingRejectionLeavesProposalInDoubt() {
        assertInDoubtProposalAppliesOnce(accept -> bench.reject(SECOND, accept, new Failure.StaleRing(1, Effect.NONE)));
    }

    // ---- proposals that a plain write replaces

    private static final Cell PLAIN = live(WALL_MILLIS + 3, "plain");

    private void receivePlainWrite(@Nullable IdempotencyKey origin) {
        bench.receive(SECOND, new PeerRequest.Write(7, 1, bench.inFiveSeconds(), KEY, PLAIN, origin));
    }

    /** Lets only the local replica accept an append, overwrites it, and returns the proposed cell's id. */
    private CellId overwriteProposal(@Nullable IdempotencyKey origin) {
        bench.withoutNearReplica();
        append("a");
        return overwriteQueuedProposal(origin);
    }

    private CellId overwriteQueuedProposal(@Nullable IdempotencyKey origin) {
        promise(SECOND, null);
        CellId proposed = CellId.of(accept(SECOND).cell().version());
        receivePlainWrite(origin);
        preempt(SECOND, accept(SECOND).id(), PLAIN.version());
        preempt(THIRD, accept(THIRD).id(), PLAIN.version());
        bench.advance(Duration.ofMillis(100));
        return proposed;
    }

    private CellId overwriteProposal() {
        return overwriteProposal(IdempotencyKey.ofNode(PLAIN.version(), 0));
    }

    private void report(NodeId replica, List<CellId> settled, List<CellId> uncertain) {
        PeerReply.History history =
                new PeerReply.History(null, List.of(), new PeerReply.AcknowledgedCells(settled, uncertain, List.of()));
        bench.receive(
                replica,
                new PeerReply.Promised(
                        prepare(replica).id(),
                        1,
                        PLAIN,
                        true,
                        List.of(),
                        List.of(),
                        prepare(replica).operations(),
                        history,
                        0));
    }

    @Test
    void overwrittenProposalIsAppliedAgainIfNoMajorityAcknowledgedIt() {
        overwriteProposal();
        report(SECOND, List.of(), List.of());
        report(THIRD, List.of(), List.of());
        accepts(SECOND);

        assertThat(done(0).result()).isEqualTo("plain");
    }

    @Test
    void overwrittenProposalKeepsItsResultIfAMajorityStoredIt() {
        CellId proposed = overwriteProposal();
        report(SECOND, List.of(), List.of());
        report(THIRD, List.of(proposed), List.of());
        accepts(SECOND);

        assertThat(done(0).result()).isEmpty();
        assertThat(text((Cell.Live) bench.storage.held.get(KEY))).isEqualTo("plain");
    }

    @Test
    void overwrittenProposalIsUnknownIfAReadMayHaveReturnedIt() {
        CellId proposed = overwriteProposal();
        report(SECOND, List.of(), List.of());
        report(THIRD, List.of(), List.of(proposed));

        assertThat(failure().effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void transactionStepWithAnUnknownOutcomeIsAppliedAgain() {
        bench.withoutNearReplica();
        TransactionStep<String> step = (current, now) ->
                new UpdateFunction.Update.Put<>(TypedValue.string(bytes("decided")), Cell.NEVER, text(current));
        change(step);
        overwriteQueuedProposal(null);
        report(SECOND, List.of(), List.of());
        accepts(SECOND);

        assertThat(done(0).result()).isEqualTo("plain");
    }

    @Test
    void overwrittenProposalIsUnknownIfTheNewerCellMayDeriveFromIt() {
        overwriteProposal(null);
        report(SECOND, List.of(), List.of());
        report(THIRD, List.of(), List.of());

        assertThat(failure().effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void waitsForAPausedReplicaToDecide() {
        overwriteProposal();
        reportWithoutThird(Duration.ofMillis(300));
        report(THIRD, List.of(), List.of());
        accepts(SECOND);

        assertThat(done(0).result()).isEqualTo("plain");
    }

    @Test
    void stopsWaitingForAStalledReplicaBeforeTheDeadline() {
        overwriteProposal();
        reportWithoutThird(Duration.ofMillis(800));

        assertThat(failure().effect()).isEqualTo(Effect.UNKNOWN);
    }

    private void reportWithoutThird(Duration duration) {
        for (int millis = 0; millis < duration.toMillis(); millis += 50) {
            bench.advance(Duration.ofMillis(50));
            report(SECOND, List.of(), List.of());
        }
    }

    @Test
    void lastPairOfReplicasAcceptsProposalBeforePlainWrite() {
        bench.dead.add(THIRD);
        append("a");
        promise(SECOND, null);
        receivePlainWrite(null);
        assertThat(bench.storage.held).isEmpty();

        accepts(SECOND);

        assertThat(done(0).result()).isEmpty();
        assertThat(bench.storage.held.get(KEY)).isEqualTo(PLAIN);
    }

    @Test
    void lastPairOfReplicasSendsNoProposalThatTheLocalOneWouldReject() {
        bench.withoutNearReplica();
        bench.dead.add(THIRD);
        append("a");
        receivePlainWrite(null);
        promise(SECOND, null);

        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
        bench.advance(Duration.ofMillis(100));
        promise(SECOND, PLAIN);
        accepts(SECOND);
        assertThat(done(0).result()).isEqualTo("plain");
    }

    // ---- the level SERIAL

    private void readAtSerial(Cell cell, SettledState standing) {
        bench.storage.held.put(KEY, cell);
        bench.get(Consistency.SERIAL);
        List<Read> reads = bench.sentTo(SECOND, Read.class);
        if (reads.isEmpty()) {
            bench.receive(
                    SECOND,
                    new PeerReply.DigestReply(
                            bench.lastTo(SECOND, ReadDigest.class).id(), 1, Digest.of(cell), standing));
        } else {
            bench.receive(SECOND, new ReadReply(reads.get(0).id(), 1, cell, standing));
        }
    }

    @Test
    void serialReadOfSettledCellSkipsPaxos() {
        readAtSerial(live(WALL_MILLIS - 9, "a"), SettledState.SETTLED);

        assertThat(bench.value()).isEqualTo("a");
        assertThat(bench.sentTo(SECOND, Prepare.class)).isEmpty();
    }

    /** A client-side cache ignores invalidations up to the version that it has read. */
    @Test
    void readInBatchReturnsTheValueThatBelongsToItsVersion() {
        Cell cell = live(WALL_MILLIS - 9, "a");
        readAtSerial(cell, SettledState.FORGOTTEN);
        append("b");

        promise(SECOND, cell);
        accepts(SECOND);

        assertThat(bench.result(Value.class).seen()).isEqualTo(done(0).version());
        assertThat(bench.value()).isEqualTo("ab");
    }

    @Test
    void readInBatchDoesNotReturnValueWhoseTagsItHasNotChecked() {
        Cell cell = live(WALL_MILLIS - 9, "a");
        readAtSerial(cell, SettledState.FORGOTTEN);
        TypedValue tagged = TagEnvelope.wrap(TypedValue.string(bytes("b")), List.of(new TagGeneration("tag", 1)));
        change((current, now) -> new UpdateFunction.Update.Put<>(tagged, Cell.NEVER, ""));

        promise(SECOND, cell);

        assertThat(bench.value()).isEqualTo("a");
        assertThat(bench.result(Value.class).seen()).isEqualTo(cell.version());
    }

    @Test
    void serialReadOfPossiblyUnsettledCellUsesPaxos() {
        Cell cell = live(WALL_MILLIS - 9, "a");
        readAtSerial(cell, SettledState.FORGOTTEN);
        assertThat(bench.replies).isEmpty();

        bench.receive(SECOND, new PeerReply.Promised(prepare(SECOND).id(), 1, cell, false, List.of()));
        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("a");
        assertThat(bench.result(Value.class).seen()).isEqualTo(prepare(SECOND).ballot());
    }

    /** Starts a quorum read of a cell that the local replica holds and node 2 lacks. */
    private void readLocalOnlyCell(Cell cell) {
        bench.storage.held.put(KEY, cell);
        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, null);
    }

    @Test
    void unsettledReplicaDoesNotCountTowardsRepair() {
        bench.receive(THIRD, new Prepare(7, 1, bench.inFiveSeconds(), KEY, version(WALL_MILLIS + 2, THIRD), null));
        Cell cell = live(WALL_MILLIS + 1, "a");
        bench.receive(THIRD, new Write(8, 1, bench.inFiveSeconds(), KEY, cell));

        bench.get(Consistency.QUORUM);
        bench.respond(SECOND, null);
        assertThat(bench.sentTo(SECOND, Write.class)).isEmpty();
        bench.advance(Duration.ofMillis(10));
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("a");
    }

    @Test
    void preemptedRepairFallsBackToPaxos() {
        Cell greater = live(WALL_MILLIS - 1, "b");
        readLocalOnlyCell(live(WALL_MILLIS - 9, "a"));

        preempt(SECOND, bench.lastTo(SECOND, Write.class).id(), greater.version());
        assertThat(bench.replies).isEmpty();
        promise(SECOND, greater);
        accepts(SECOND);

        assertThat(bench.value()).isEqualTo("b");
    }

    @Test
    void serialPutUsesPaxos() {
        bench.put("a", Consistency.SERIAL);
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(bench.result(Written.class).required()).isEqualTo(2);
        assertThat(text((Cell.Live) bench.storage.held.get(KEY))).isEqualTo("a");
    }

    @Test
    void serialDeleteOfAbsentKeySucceeds() {
        bench.submit(new ClientRequest.Delete(7, 1, bench.inFiveSeconds(), KEY, Consistency.SERIAL));
        promise(SECOND, null);
        accepts(SECOND);

        assertThat(bench.result(Written.class).required()).isEqualTo(2);
        assertThat(bench.storage.held.get(KEY)).isInstanceOf(Cell.Tombstone.class);
    }
}

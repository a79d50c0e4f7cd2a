package io.murmur.quorum.replica;

import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerReply.AppliedOperation;
import io.murmur.peer.PeerReply.DuplicateWrite;
import io.murmur.peer.PeerReply.History;
import io.murmur.peer.PeerReply.NotApplied;
import io.murmur.peer.PeerReply.Promised;
import io.murmur.peer.PeerReply.WriteReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.Accept;
import io.murmur.peer.PeerRequest.Prepare;
import io.murmur.peer.PeerRequest.Write;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests, on replicas and coordinators, that a retried write or atomic operation takes effect at most once. */
@ParameterizedClass(name = "near replica: {0}")
@ValueSource(booleans = {true, false})
class IdempotentRetryTest {

    /** Long enough after startup that the replica's write history is complete. */
    private static final long NOW = WALL_MILLIS + 2_000;

    private static final long CLIENT_ID = 7;

    private final ShardTestBench bench;
    private long lastId = 256;

    IdempotentRetryTest(boolean usesNearReplica) {
        bench = new ShardTestBench().withNearReplica(usesNearReplica);
        bench.advance(Duration.ofSeconds(2));
    }

    private static Cell.Live cell(Version version) {
        return new Cell.Live(version, Cell.NEVER, TypedValue.string(ShardTestBench.bytes(version.toString())));
    }

    private IdempotencyKey origin(Version version, boolean isRetry) {
        return new IdempotencyKey(version, bench.nanos(), isRetry, CLIENT_ID);
    }

    private PeerReply write(Cell cell, @Nullable IdempotencyKey origin) {
        lastId += 256;
        bench.receive(SECOND, new Write(lastId, 1, bench.inFiveSeconds(), KEY, cell, origin));
        return (PeerReply) bench.sent.get(bench.sent.size() - 1).message();
    }

    // Writes, on the replica.

    @Test
    void acknowledgesRetryOfOverwrittenWrite() {
        Version first = version(NOW, SECOND);
        Version second = version(NOW + 1, THIRD);
        write(cell(first), origin(first, false));
        write(cell(second), origin(second, false));

        assertThat(write(cell(first), origin(first, true))).isEqualTo(new WriteReply(lastId, 1, null));
        assertThat(bench.storage.held.get(KEY)).isEqualTo(cell(second));
    }

    @Test
    void retryOfSupersededWriteStaysSuperseded() {
        Version higher = version(NOW + 1, THIRD);
        Version lower = version(NOW, SECOND);
        write(cell(higher), origin(higher, false));
        bench.advance(Duration.ofMillis(5));

        assertThat(write(cell(lower), origin(lower, false))).isEqualTo(new WriteReply(lastId, 1, higher));
        assertThat(write(cell(lower), origin(lower, true))).isEqualTo(new WriteReply(lastId, 1, higher));
    }

    @Test
    void distinguishesWritesWithSameVersion() {
        Version same = version(NOW, SECOND);
        Cell.Live higher = new Cell.Live(same, Cell.NEVER, TypedValue.string(ShardTestBench.bytes("b")));
        Cell.Live lower = new Cell.Live(same, Cell.NEVER, TypedValue.string(ShardTestBench.bytes("a")));
        write(higher, origin(same, true));
        bench.advance(Duration.ofMillis(5));

        assertThat(write(lower, origin(same, false))).isEqualTo(new WriteReply(lastId, 1, same));
    }

    @Test
    void acknowledgesWriteOvertakenByConcurrentWrite() {
        Version lower = version(NOW, SECOND);
        Version higher = version(NOW + 1, THIRD);
        IdempotencyKey early = origin(lower, true);
        bench.advance(Duration.ofMillis(5));
        write(cell(higher), origin(higher, false));

        assertThat(write(cell(lower), early)).isEqualTo(new WriteReply(lastId, 1, null));
    }

    /** The delayed first attempt is not flagged as a retry. Found by {@code ./murmur simulate 109 109}. */
    @Test
    void recognizesFirstAttemptArrivingAfterRetry() {
        Version write = version(NOW, SECOND);
        Version higher = version(NOW + 1, THIRD);
        write(cell(write), origin(write, true));
        write(cell(higher), origin(higher, false));
        bench.advance(Duration.ofMillis(5));

        assertThat(write(cell(write), origin(write, false))).isEqualTo(new WriteReply(lastId, 1, null));

        Version overtaken = new Version(write.timestamp() + 1, SECOND);
        IdempotencyKey early = new IdempotencyKey(overtaken, bench.nanos() - 10_000_000, true, CLIENT_ID);
        write(cell(overtaken), early);

        assertThat(write(cell(overtaken), origin(overtaken, false))).isEqualTo(new WriteReply(lastId, 1, null));

        bench.receive(
                SECOND,
                new PeerRequest.Prepare(1, 1, bench.inFiveSeconds(), KEY, write.later(100), null, List.of(), null));
        assertThat(write(cell(overtaken), origin(overtaken, false)))
                .as("after a promise")
                .isEqualTo(new WriteReply(lastId, 1, null));
    }

    @Test
    void doesNotAcknowledgeWriteOvertakenByAtomicOperation() {
        Version lower = version(NOW, SECOND);
        Version ballot = version(NOW + 1, THIRD);
        IdempotencyKey early = origin(lower, true);
        bench.advance(Duration.ofMillis(5));
        bench.receive(
                THIRD,
                new Accept(
                        7,
                        1,
                        bench.inFiveSeconds(),
                        KEY,
                        cell(ballot),
                        List.of(new AncestryLink(ballot, null)),
                        null,
                        null));

        assertThat(write(cell(lower), early)).isEqualTo(new WriteReply(lastId, 1, ballot));
    }

    @Test
    void restartedReplicaReportsUnknownHistory() {
        ShardTestBench restarted = new ShardTestBench();
        Version higher = version(WALL_MILLIS + 1, THIRD);
        Version lower = version(WALL_MILLIS, SECOND);
        restarted.storage.held.put(KEY, cell(higher));

        restarted.receive(
                SECOND,
                new Write(
                        512,
                        1,
                        restarted.inFiveSeconds(),
                        KEY,
                        cell(lower),
                        new IdempotencyKey(lower, restarted.nanos(), true, CLIENT_ID)));

        assertThat(restarted.sent).extracting(ShardTestBench.Sent::message).containsExactly(new DuplicateWrite(512, 1));
    }

    @Test
    void evictsOldestRecordedWriteAtCapacity() {
        RecentWrites writes = new RecentWrites(bench.clock(), Duration.ofMillis(500), 0);
        Version first = version(NOW, SECOND);
        writes.recordStored(KEY, first, origin(first, false), true, bench.nanos());
        for (int i = 1; i < RecentWrites.MAX_CAPACITY; i++) {
            writes.recordStored(KEY, version(NOW + i, SECOND), null, true, bench.nanos());
        }

        assertThat(writes.statusOf(KEY, first, origin(first, true), false))
                .isEqualTo(RecentWrites.WriteStatus.ACKNOWLEDGED);
        writes.recordStored(KEY, version(NOW + RecentWrites.MAX_CAPACITY, SECOND), null, true, bench.nanos());

        assertThat(writes.size()).isEqualTo(RecentWrites.MAX_CAPACITY);
        assertThat(writes.statusOf(KEY, first, origin(first, true), false)).isEqualTo(RecentWrites.WriteStatus.UNKNOWN);
    }

    /** The ring buffer grows and wraps around during the test. */
    @Test
    void findsRecentWritesRegardlessOfLookupFrequency() {
        for (int every : new int[] {1, 700, RecentWrites.MAX_CAPACITY + 1}) {
            RecentWrites writes = new RecentWrites(bench.clock(), Duration.ofMillis(500), 0);
            for (int i = 1; i <= 2 * RecentWrites.MAX_CAPACITY + 2; i++) {
                writes.recordStored(
                        Key.of("cache", "key-" + i % 5000), version(NOW + i, SECOND), null, true, bench.nanos());
                int earlier = Math.max(1, i - 6000);
                if (i % every == 0) {
                    Key key = Key.of("cache", "key-" + earlier % 5000);
                    assertThat(writes.wasAcknowledged(key, version(NOW + earlier, SECOND)))
                            .isTrue();
                    assertThat(writes.wasAcknowledged(KEY, version(NOW + earlier, SECOND)))
                            .isFalse();
                }
            }
        }
    }

    // Plain writes, on the coordinator.

    private void put(Version version, boolean isRetry) {
        put(version, isRetry, Consistency.TWO);
    }

    private void put(Version version, boolean isRetry, Consistency level) {
        bench.submit(new ClientRequest.Put(
                ++lastId,
                1,
                bench.inFiveSeconds(),
                KEY,
                TypedValue.string(ShardTestBench.bytes("value")),
                1_000,
                level,
                false,
                false,
                origin(version, isRetry),
                List.of()));
    }

    @Test
    void writeUsesClientVersionForVersionAndExpiry() {
        Version version = version(NOW - 7, SECOND);

        put(version, false);

        Cell sent = bench.lastTo(THIRD, Write.class).cell();
        assertThat(sent)
                .isEqualTo(new Cell.Live(version, NOW - 7 + 1_000, TypedValue.string(ShardTestBench.bytes("value"))));
    }

    @Test
    void outcomeIsUnknownWhenReplicasLackHistory() {
        Version first = version(NOW, SECOND);
        bench.storage.isSlow = true;
        put(first, true);

        bench.receive(
                SECOND, new DuplicateWrite(bench.lastTo(SECOND, Write.class).id(), 1));
        bench.receive(THIRD, new DuplicateWrite(bench.lastTo(THIRD, Write.class).id(), 1));

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
    }

    /** The write may have succeeded through another node and been overwritten. Restamping would resurrect it. */
    @Test
    void doesNotRestampWriteThatMayHaveSucceeded() {
        bench.storage.isSlow = true;
        put(version(NOW, SECOND), false);

        bench.receive(
                SECOND, new DuplicateWrite(bench.lastTo(SECOND, Write.class).id(), 1));
        bench.supersede(THIRD, version(NOW + 1, THIRD));
        assertThat(bench.replies).isEmpty();
        bench.storage.catchUp();

        assertThat(bench.failure(Failure.Timeout.class).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
    }

    @Test
    void ringChangeDoesNotRestampRetryThatMayHaveSucceeded() {
        Version first = version(NOW, SECOND);
        bench.storage.isSlow = true;
        put(first, true);
        bench.supersede(THIRD, version(NOW + 1, THIRD));

        bench.adopt(Layouts.atEpoch(2, bench.ring));

        assertThat(bench.sentTo(SECOND, Write.class))
                .extracting(write -> write.cell().version())
                .containsExactly(first, first);
    }

    @Test
    void restampsOnceEarlierSuccessIsRuledOut() {
        bench.storage.isSlow = true;
        bench.storage.held.put(KEY, cell(version(NOW + 1, THIRD)));
        put(version(NOW, SECOND), false);

        bench.receive(
                SECOND, new DuplicateWrite(bench.lastTo(SECOND, Write.class).id(), 1));
        bench.supersede(THIRD, version(NOW + 1, THIRD));
        bench.storage.catchUp();

        assertSupersededBy(version(NOW + 1, THIRD));
    }

    /** The client accepts an acknowledgement only for its latest version, so no attempt is too late for another one. */
    @ParameterizedTest
    @CsvSource({"0, false", "100, false", "100, true"})
    void asksClientForHigherVersionWhileAReplicaIsDown(int ageMillis, boolean isRetry) {
        Cell newer = cell(version(NOW + 1, THIRD));
        write(cell(version(NOW - 1, THIRD)), null);
        write(newer, null);
        bench.dead.add(THIRD);
        bench.advance(Duration.ofMillis(ageMillis));

        put(version(NOW, SECOND), isRetry);

        assertSupersededBy(newer.version());
        assertThat(bench.storage.held.get(KEY)).isEqualTo(newer);
    }

    /** Asserts that the client is asked for a higher version, and that the coordinator has not sent one itself. */
    private void assertSupersededBy(Version newer) {
        assertThat(bench.failure(Failure.Superseded.class).version()).isGreaterThanOrEqualTo(newer);
        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
    }

    /** A higher version could not meet the level either. */
    @Test
    void doesNotRestampWhenTooFewReplicasAcceptWrites() {
        Cell newer = cell(version(NOW + 1, THIRD));
        write(newer, null);
        bench.storage.isSlow = true;
        bench.dead.add(THIRD);
        put(version(NOW, SECOND), false);

        bench.reject(SECOND, new Failure.StorageFailed("disk full", Failure.Effect.NONE));
        bench.storage.catchUp();

        assertThat(bench.sentTo(SECOND, Write.class)).hasSize(1);
        assertThat(bench.storage.held.get(KEY)).isEqualTo(newer);
        assertThat(bench.failure(Failure.class).effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void restampsImmediatelyWhenNoQuorumCanAcknowledgeTheVersion() {
        Cell newer = cell(version(NOW + 1, THIRD));
        write(newer, null);

        put(version(NOW, SECOND), false, Consistency.THREE);

        assertSupersededBy(newer.version());
    }

    /** The requests had five seconds left when sent, and the client has since completed them through other nodes. */
    @Test
    void dropsRequestsThatExpiredInSocketBuffer() {
        bench.advance(Duration.ofSeconds(15));
        put(version(NOW + 9_900, SECOND), false);
        increment(version(NOW + 9_900, SECOND), false);

        assertThat(bench.replies)
                .hasSize(2)
                .allSatisfy(reply -> assertThat(reply.toString()).contains("Timeout", "NONE"));
        assertThat(bench.sent).isEmpty();
        assertThat(bench.storage.writes).isZero();
    }

    @Test
    void toleratesAllowedClockSkew() {
        bench.advance(Duration.ofSeconds(15));
        put(version(NOW + 14_000, SECOND), false);

        assertThat(bench.sentTo(THIRD, Write.class)).hasSize(1);
    }

    @Test
    void rejectsFutureVersionBeforeSending() {
        put(version(NOW + 501, SECOND), false);

        assertThat(bench.failure(Failure.ClockDrift.class).effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sent).isEmpty();
    }

    // Atomic operations.

    private void increment(Version operationId, boolean isRetry) {
        bench.submit(new ClientRequest.AtomicUpdate(
                ++lastId,
                1,
                bench.inFiveSeconds(),
                KEY,
                new AtomicOperation.Increment(1, ClientRequest.TTL_NONE),
                false,
                origin(operationId, isRetry),
                List.of(),
                Consistency.SERIAL));
    }

    @Test
    void retriedOperationReturnsOriginalResult() {
        Version operationId = version(NOW, SECOND);
        Cell.Live sum =
                new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, TypedValue.string(ShardTestBench.bytes("5")));
        bench.storage.held.put(KEY, sum);
        increment(operationId, true);
        Prepare prepare = bench.lastTo(SECOND, Prepare.class);
        assertThat(prepare.operations()).containsExactly(operationId);

        bench.receive(
                SECOND,
                new Promised(
                        prepare.id(),
                        1,
                        sum,
                        true,
                        List.of(),
                        List.of(new AppliedOperation(operationId, true, ShardTestBench.bytes("\u00015"))),
                        List.of(),
                        History.NONE,
                        0));
        Accept accept = bench.lastTo(SECOND, Accept.class);
        bench.receive(SECOND, new PeerReply.Accepted(accept.id(), 1));

        assertThat(((Cell.Live) accept.cell()).value()).isEqualTo(TypedValue.string(ShardTestBench.bytes("5")));
        assertThat(bench.result(Changed.class).value()).isEqualTo(TypedValue.string(ShardTestBench.bytes("5")));
    }

    @Test
    void doesNotReapplyOperationWithUnknownHistory() {
        Version operationId = version(NOW, SECOND);
        Cell.Live plain =
                new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, TypedValue.string(ShardTestBench.bytes("5")));
        bench.storage.held.put(KEY, plain);
        increment(operationId, true);

        bench.receive(
                SECOND,
                new Promised(
                        bench.lastTo(SECOND, Prepare.class).id(),
                        1,
                        plain,
                        true,
                        List.of(),
                        List.of(),
                        List.of(operationId),
                        History.NONE,
                        0));

        promiseWithoutRecords(plain, operationId, History.NONE);

        assertNotProposed();
    }

    @Test
    void preparedBallotIsUsedOnlyWhileRecent() {
        completeIncrement(version(NOW, SECOND));
        completeIncrement(version(NOW + 1, SECOND));
        increment(version(NOW + 2, SECOND), false);
        Accept ahead = bench.lastTo(SECOND, Accept.class);
        assertThat(ahead.cell())
                .extracting(cell -> ((Cell.Live) cell).value())
                .isEqualTo(TypedValue.string(ShardTestBench.bytes("3")));
        bench.receive(SECOND, new PeerReply.Accepted(ahead.id(), 1));

        Version late = version(NOW + 100, SECOND);
        increment(late, false);

        bench.promise(SECOND, ahead.cell());
        assertThat(bench.lastTo(SECOND, Accept.class).cell().version()).isGreaterThan(late);
    }

    /** The cell is recent enough to include the operation, and this replica does not know its ancestry. */
    @Test
    void operationDoesNotReuseReadOnlyBallotWithoutSearch() {
        bench.withoutNearReplica();
        Cell.Live held =
                new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, TypedValue.string(ShardTestBench.bytes("5")));
        bench.storage.held.put(KEY, held);
        bench.shard.update(
                KEY, bench.inFiveSeconds(), (current, now) -> new UpdateFunction.Update.Keep<>(1), ignored -> {});
        bench.endTask();
        Prepare readPrepare = bench.lastTo(SECOND, Prepare.class);
        bench.receive(SECOND, new Promised(readPrepare.id(), 1, held, true, List.of()));

        Version operationId = version(NOW, SECOND);
        increment(operationId, false);

        assertThat(bench.lastTo(SECOND, Prepare.class).operations()).containsExactly(operationId);
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    private void completeIncrement(Version operationId) {
        increment(operationId, false);
        bench.promise(SECOND, bench.storage.held.get(KEY));
        bench.receive(
                SECOND,
                new PeerReply.Accepted(bench.lastTo(SECOND, Accept.class).id(), 1));
    }

    /** The first attempt may arrive after its retry has been applied. Only the client knows whether it sent one. */
    @Test
    void doesNotApplyFirstAttemptWithUnknownHistory() {
        Version operationId = version(NOW, SECOND);
        Cell.Live plain =
                new Cell.Live(version(NOW - 1, THIRD), Cell.NEVER, TypedValue.string(ShardTestBench.bytes("5")));
        bench.storage.held.put(KEY, plain);
        increment(operationId, false);
        Prepare first = bench.lastTo(SECOND, Prepare.class);

        bench.receive(
                SECOND,
                new Promised(first.id(), 1, plain, true, List.of(), List.of(), List.of(operationId), History.NONE, 0));

        promiseWithoutRecords(plain, operationId, History.NONE);

        assertNotProposed();
    }

    @Test
    void findsOperationInAncestorCell() {
        Version operationId = version(NOW, SECOND);
        Version first = version(NOW + 1, SECOND);
        Version second = version(NOW + 2, SECOND);
        AppliedOperation done = new AppliedOperation(operationId, true, ShardTestBench.bytes("1"));
        accept(first, new AncestryLink(first, null, List.of(done)));
        accept(second, new AncestryLink(second, first));

        bench.receive(
                THIRD,
                new Prepare(
                        9,
                        1,
                        bench.inFiveSeconds(),
                        KEY,
                        version(NOW + 3, THIRD),
                        null,
                        List.of(operationId, version(NOW, THIRD)),
                        null));

        Promised promised = (Promised) bench.sent.get(bench.sent.size() - 1).message();
        assertThat(promised.applied()).containsExactly(done);
        assertThat(promised.forgotten()).isEmpty();
    }

    @Test
    void onlyRecentPlainWriteCanHideOperation() {
        Version operationId = version(NOW, SECOND);
        long oldest = NOW - OperationIds.MAX_BALLOT_LAG_MILLIS;

        write(cell(version(oldest - 1, THIRD)), null);
        assertThat(forgotten(operationId)).isEmpty();
        write(cell(version(oldest, THIRD)), null);
        assertThat(forgotten(operationId)).containsExactly(operationId);
    }

    @Test
    void historyReportsSupersededCopyBecauseAReadMayReturnIt() {
        Version operationId = version(NOW - 30, SECOND);
        Version copy = version(NOW - 20, SECOND);
        Version put = version(NOW - 10, THIRD);
        write(cell(put), origin(put, false));
        assertThat(notAppliedBelow(operationId)).isGreaterThan(put);

        write(cell(copy), null);

        assertThat(notAppliedBelow(operationId)).isLessThanOrEqualTo(copy);
    }

    @Test
    void historyReportsUnknownAncestorOfOverwrittenCell() {
        Version missed = version(NOW - 20, SECOND);
        Version accepted = version(NOW - 15, SECOND);
        Version put = version(NOW - 10, THIRD);
        accept(accepted, new AncestryLink(accepted, missed));
        write(cell(put), origin(put, false));

        assertThat(notAppliedBelow(version(NOW - 30, SECOND))).isEqualTo(missed);
    }

    @Test
    void historyIgnoresRejectedProposal() {
        Version operationId = version(NOW - 5, SECOND);
        Version staleBallot = version(NOW - 20, SECOND);
        Version put = version(NOW - 10, THIRD);
        write(cell(put), origin(put, false));
        accept(
                staleBallot,
                new AncestryLink(staleBallot, null, List.of(new AppliedOperation(operationId, true, null))));

        assertThat(notAppliedBelow(operationId)).isGreaterThan(put);
    }

    @Test
    void reportsNoHistoryOnceRecentWritesAreForgotten() {
        write(cell(version(NOW - 20, SECOND)), null);
        bench.advance(Duration.ofSeconds(5));
        Version put = version(NOW - 10, THIRD);
        for (int i = 0; i < RecentWrites.MIN_CAPACITY; i++) {
            write(cell(put), origin(put, false));
        }

        assertThat(prepareRetry(version(NOW - 30, SECOND)).history()).isEqualTo(History.NONE);
    }

    @Test
    void doesNotReapplyIfOneReplicaMayHaveReceivedTheOverwrittenResult() {
        Version operationId = version(NOW - 30, SECOND);
        Version put = version(NOW - 10, THIRD);
        write(cell(put), origin(put, false));
        increment(operationId, true);
        History history = new History(put, List.of(new NotApplied(operationId, version(NOW - 20, SECOND))), null);

        long id = bench.lastTo(SECOND, Prepare.class).id();
        bench.receive(
                SECOND, new Promised(id, 1, cell(put), true, List.of(), List.of(), List.of(operationId), history, 0));

        promiseWithoutRecords(cell(put), operationId, history);
        assertNotProposed();
    }

    /** Asserts that this attempt leaves the decision to the client, which knows the outcomes of the other ones. */
    private void assertNotProposed() {
        assertThat(bench.failure(Failure.Superseded.class).effect()).isEqualTo(Effect.NONE);
        assertThat(bench.sentTo(SECOND, Accept.class)).isEmpty();
    }

    /** Replies to the prepare request that asks for the peers' records after an inconclusive search. */
    private void promiseWithoutRecords(Cell held, Version operationId, History history) {
        Prepare prepare = bench.lastTo(SECOND, Prepare.class);
        assertThat(prepare.since()).isNotNull();
        Promised promise =
                new Promised(prepare.id(), 1, held, true, List.of(), List.of(), List.of(operationId), history, 0);
        bench.receive(SECOND, promise);
        bench.receive(THIRD, promise);
    }

    private Version notAppliedBelow(Version operationId) {
        return prepareRetry(operationId).history().notApplied().getFirst().below();
    }

    private List<Version> forgotten(Version operationId) {
        return prepareRetry(operationId).forgotten();
    }

    private Promised prepareRetry(Version operationId) {
        lastId += 256;
        Version ballot = version(NOW + lastId / 256, THIRD);
        bench.receive(
                THIRD, new Prepare(lastId, 1, bench.inFiveSeconds(), KEY, ballot, null, List.of(operationId), null));
        return (Promised) bench.sent.getLast().message();
    }

    /** The operation id comes from the client's clock, which may be ahead. */
    @Test
    void ballotIsHigherThanOperationId() {
        Version operationId = version(NOW + 400, SECOND);
        increment(operationId, false);

        bench.promise(SECOND, null);
        assertThat(bench.lastTo(SECOND, Accept.class).cell().version()).isGreaterThan(operationId);
    }

    /** The operation has had no duplicate check, and replicas would not search for it under such an old ballot. */
    @Test
    void operationArrivingAfterPrepareWaitsForNextBallot() {
        bench.withoutNearReplica();
        increment(version(NOW, SECOND), false);
        Prepare first = bench.lastTo(SECOND, Prepare.class);
        Version late = version(NOW + 1, THIRD);
        increment(late, false);
        bench.receive(SECOND, new Promised(first.id(), 1, null, true, List.of()));
        Accept accept = bench.lastTo(SECOND, Accept.class);

        assertThat(((Cell.Live) accept.cell()).value()).isEqualTo(TypedValue.string(ShardTestBench.bytes("1")));
        bench.receive(SECOND, new PeerReply.Accepted(accept.id(), 1));

        assertThat(bench.lastTo(SECOND, Prepare.class).ballot().isAfter(late)).isTrue();
    }

    private void accept(Version version, AncestryLink link) {
        lastId += 256;
        PeerRequest accept =
                new Accept(lastId, 1, bench.inFiveSeconds(), KEY, cell(version), List.of(link), null, null);
        bench.receive(SECOND, accept);
    }
}

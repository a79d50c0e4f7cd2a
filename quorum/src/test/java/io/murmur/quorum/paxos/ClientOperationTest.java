package io.murmur.quorum.paxos;

import static io.murmur.protocol.AtomicOperation.TTL_KEEP;
import static io.murmur.quorum.ShardTestBench.KEY;
import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.WALL_MILLIS;
import static io.murmur.quorum.ShardTestBench.bytes;
import static io.murmur.quorum.ShardTestBench.live;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.ShardTestBench;
import io.murmur.quorum.paxos.ClientOperation.OperationOutcome;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the new value and the reply of each atomic client operation. */
class ClientOperationTest {

    private static final long TTL = 700;
    private static final Update<OperationOutcome> NOT_APPLIED_TO_ABSENT_KEY =
            new Update.Keep<>(new OperationOutcome.Completed(false, null));

    private static Update<OperationOutcome> step(AtomicOperation operation, Cell.@Nullable Live current) {
        return new ClientOperation(operation, null, List.of()).apply(current, WALL_MILLIS);
    }

    private static Cell.Live held(String value) {
        return live(WALL_MILLIS, value);
    }

    private static void assertSame(Update<OperationOutcome> step, Update<OperationOutcome> expected) {
        assertThat(step).usingRecursiveComparison().withStrictTypeChecking().isEqualTo(expected);
    }

    private static Update<OperationOutcome> put(String value, @Nullable String result) {
        return new Update.Put<>(TypedValue.string(bytes(value)), WALL_MILLIS + TTL, result(true, result));
    }

    private static Update<OperationOutcome> notApplied(String found) {
        return new Update.Keep<>(result(false, found));
    }

    private static OperationOutcome result(boolean applied, @Nullable String value) {
        return new OperationOutcome.Completed(applied, value == null ? null : TypedValue.string(bytes(value)));
    }

    @Test
    void putIfAbsentStoresOrReturnsExistingValue() {
        AtomicOperation operation = new AtomicOperation.PutIfAbsent(TypedValue.string(bytes("new")), TTL);

        assertSame(step(operation, null), put("new", null));
        assertSame(step(operation, held("old")), notApplied("old"));
        assertSame(step(operation, held("")), notApplied(""));
    }

    @Test
    void replaceRequiresExistingValue() {
        AtomicOperation operation = new AtomicOperation.Replace(TypedValue.string(bytes("new")), TTL);

        assertSame(step(operation, held("old")), put("new", null));
        assertSame(step(operation, null), NOT_APPLIED_TO_ABSENT_KEY);
    }

    @Test
    void compareAndSetRequiresExactMatch() {
        AtomicOperation operation = new AtomicOperation.CompareAndSet(
                TypedValue.string(bytes("old")), TypedValue.string(bytes("new")), TTL);

        assertSame(step(operation, held("old")), put("new", null));
        assertSame(step(operation, held("OLD")), notApplied("OLD"));
        assertSame(step(operation, held("old ")), notApplied("old "));
        assertSame(step(operation, null), NOT_APPLIED_TO_ABSENT_KEY);
    }

    @Test
    void emptyExpectedValueDoesNotMatchAbsentKey() {
        assertSame(
                step(
                        new AtomicOperation.CompareAndSet(
                                TypedValue.string(bytes("")), TypedValue.string(bytes("new")), TTL),
                        null),
                NOT_APPLIED_TO_ABSENT_KEY);
        assertSame(
                step(new AtomicOperation.CompareAndRemove(TypedValue.string(bytes(""))), null),
                NOT_APPLIED_TO_ABSENT_KEY);
    }

    @Test
    void compareAndRemoveRequiresExactMatch() {
        AtomicOperation operation = new AtomicOperation.CompareAndRemove(TypedValue.string(bytes("old")));

        assertSame(step(operation, held("old")), new Update.Remove<>(result(true, null)));
        assertSame(step(operation, held("other")), notApplied("other"));
        assertSame(step(operation, null), NOT_APPLIED_TO_ABSENT_KEY);
    }

    @Test
    void getAndPutAndGetAndRemoveReturnPreviousValue() {
        AtomicOperation put = new AtomicOperation.GetAndPut(TypedValue.string(bytes("new")), TTL);
        AtomicOperation remove = new AtomicOperation.GetAndRemove();

        assertSame(step(put, held("old")), put("new", "old"));
        assertSame(step(put, null), put("new", null));
        assertSame(step(remove, held("old")), new Update.Remove<>(result(true, "old")));
        assertSame(step(remove, null), new Update.Keep<>(result(true, null)));
    }

    @Test
    void operationTtlOverridesCacheDefault() {
        assertThat(expiry(ClientRequest.TTL_CACHE_DEFAULT, Duration.ofSeconds(9)))
                .isEqualTo(WALL_MILLIS + 9000);
        assertThat(expiry(ClientRequest.TTL_CACHE_DEFAULT, null)).isEqualTo(Cell.NEVER);
        assertThat(expiry(ClientRequest.TTL_NONE, Duration.ofSeconds(9))).isEqualTo(Cell.NEVER);
        assertThat(expiry(5, Duration.ofSeconds(9))).isEqualTo(WALL_MILLIS + 5);
    }

    private static long expiry(long timeToLiveMillis, @Nullable Duration defaultTtl) {
        AtomicOperation operation = new AtomicOperation.GetAndPut(TypedValue.string(bytes("new")), timeToLiveMillis);
        return ((Update.Put<OperationOutcome>)
                        new ClientOperation(operation, defaultTtl, List.of()).apply(null, WALL_MILLIS))
                .expiresAtMillis();
    }

    private static Cell.Live expiring(TypedValue value) {
        return new Cell.Live(new Version(1, new NodeId(0, 1)), WALL_MILLIS + 42, value);
    }

    private static long expiryWithDefaultTtl(AtomicOperation operation, Cell.@Nullable Live current) {
        Update<OperationOutcome> step =
                new ClientOperation(operation, Duration.ofMillis(TTL), List.of()).apply(current, WALL_MILLIS);
        return ((Update.Put<OperationOutcome>) step).expiresAtMillis();
    }

    @Test
    void updatesCanKeepTheExpiryTime() {
        for (AtomicOperation update : List.of(
                new AtomicOperation.Replace(TypedValue.string(bytes("new")), TTL_KEEP),
                new AtomicOperation.CompareAndSet(
                        TypedValue.string(bytes("old")), TypedValue.string(bytes("new")), TTL_KEEP),
                new AtomicOperation.GetAndPut(TypedValue.string(bytes("new")), TTL_KEEP))) {
            assertThat(expiryWithDefaultTtl(update, expiring(TypedValue.string(bytes("old")))))
                    .isEqualTo(WALL_MILLIS + 42);
            assertThat(expiryWithDefaultTtl(update, held("old"))).isEqualTo(Cell.NEVER);
        }
        assertThat(expiryWithDefaultTtl(new AtomicOperation.GetAndPut(TypedValue.string(bytes("new")), TTL_KEEP), null))
                .isEqualTo(WALL_MILLIS + TTL);
    }

    @Test
    void placeholderHasNoValueOrTtlToUpdate() {
        UUID id = new UUID(1, 2);
        for (TypedValue placeholder : List.of(
                TypedValue.placeholder(TypedValue.Kind.LOAD_LEASE, id),
                TypedValue.placeholder(TypedValue.Kind.PENDING_DELETION, id),
                TypedValue.CACHED_MISS)) {
            for (AtomicOperation write : List.of(
                    new AtomicOperation.CompareAndSet(placeholder, TypedValue.string(bytes("new")), TTL_KEEP),
                    new AtomicOperation.GetAndPut(TypedValue.string(bytes("new")), TTL_KEEP),
                    new AtomicOperation.Increment(1, ClientRequest.TTL_CACHE_DEFAULT))) {
                assertThat(expiryWithDefaultTtl(write, expiring(placeholder))).isEqualTo(WALL_MILLIS + TTL);
            }
            for (AtomicOperation update : List.of(
                    new AtomicOperation.Replace(TypedValue.string(bytes("new")), TTL),
                    new AtomicOperation.Expire(TTL),
                    new AtomicOperation.GetAndTouch(TTL))) {
                assertSame(step(update, expiring(placeholder)), NOT_APPLIED_TO_ABSENT_KEY);
            }
        }
    }

    @Test
    void expireAndGetAndTouchChangeOnlyTheTtl() {
        assertSame(step(new AtomicOperation.Expire(TTL), held("old")), put("old", null));
        assertSame(step(new AtomicOperation.GetAndTouch(TTL), held("old")), put("old", "old"));
        assertSame(step(new AtomicOperation.Expire(TTL), null), NOT_APPLIED_TO_ABSENT_KEY);
        assertSame(step(new AtomicOperation.GetAndTouch(TTL), null), NOT_APPLIED_TO_ABSENT_KEY);
    }

    @Test
    void operationsOnStringsNameTheTypeOfACollection() {
        Cell.Live hash = expiring(new TypedValue(TypedValue.Kind.HASH, new byte[1]));

        for (AtomicOperation operation :
                List.of(new AtomicOperation.GetAndTouch(TTL), new AtomicOperation.Increment(1, TTL))) {
            assertThat(step(operation, hash).result())
                    .isInstanceOfSatisfying(
                            OperationOutcome.Invalid.class,
                            invalid -> assertThat(invalid.detail()).contains("holds a hash, not a string"));
        }
    }

    // Increments.

    private static Update<OperationOutcome> plus(long delta, @Nullable String held) {
        return step(new AtomicOperation.Increment(delta, TTL), held == null ? null : held(held));
    }

    @ParameterizedTest
    @CsvSource({
        "5, 3, 8",
        "-5, 3, -2",
        "0, -1, -1",
        "9223372036854775806, 1, 9223372036854775807",
        "-9223372036854775807, -1, -9223372036854775808",
        "9223372036854775807, -9223372036854775808, -1"
    })
    void incrementAddsDelta(String held, long delta, String sum) {
        assertSame(plus(delta, held), new Update.Put<>(TypedValue.string(bytes(sum)), Cell.NEVER, result(true, sum)));
    }

    @Test
    void incrementStartsAtZeroAndSetsTtlOnlyForAbsentKey() {
        assertSame(
                plus(3, null), new Update.Put<>(TypedValue.string(bytes("3")), WALL_MILLIS + TTL, result(true, "3")));

        Cell.Live expiring =
                new Cell.Live(new Version(1, new NodeId(0, 1)), WALL_MILLIS + 42, TypedValue.string(bytes("7")));
        assertSame(
                step(new AtomicOperation.Increment(1, TTL), expiring),
                new Update.Put<>(TypedValue.string(bytes("8")), WALL_MILLIS + 42, result(true, "8")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "-",
                "-0",
                "+1",
                "01",
                " 1",
                "1 ",
                "1.0",
                "1e3",
                "ten",
                "9223372036854775808",
                "-9223372036854775809",
                "٣",
                "10000000000000000000000"
            })
    void incrementRejectsNonInteger(String held) {
        assertSame(
                plus(1, held),
                new Update.Keep<>(new OperationOutcome.Invalid("the value is not an integer or out of range")));
    }

    @ParameterizedTest
    @CsvSource({
        "9223372036854775807, 1",
        "-9223372036854775808, -1",
        "1, 9223372036854775807",
        "-2, -9223372036854775807"
    })
    void incrementRejectsOverflow(String held, long delta) {
        assertSame(plus(delta, held), new Update.Keep<>(new OperationOutcome.Invalid("the increment would overflow")));
    }

    // End to end, on a shard that is the only replica.

    private final ShardTestBench bench = new ShardTestBench(Layouts.ring(1));

    private ClientReply.Result change(Key key, AtomicOperation operation) {
        bench.replies.clear();
        bench.submit(new ClientRequest.AtomicUpdate(7, 1, bench.inFiveSeconds(), key, operation));
        assertThat(bench.replies).singleElement().extracting(ClientReply::id).isEqualTo(7L);
        return bench.result();
    }

    private Changed changed(AtomicOperation operation) {
        return (Changed) change(KEY, operation);
    }

    @Test
    void shardAppliesOperationsInOrder() {
        Changed first = changed(new AtomicOperation.Increment(5, 0));
        Changed second = changed(new AtomicOperation.Increment(-7, 0));
        Changed notApplied = changed(new AtomicOperation.PutIfAbsent(TypedValue.string(bytes("x")), 0));
        Changed removed = changed(new AtomicOperation.GetAndRemove());

        assertThat(List.of(first, second, removed)).allMatch(Changed::applied);
        assertThat(first.value()).isEqualTo(TypedValue.string(bytes("5")));
        assertThat(second.value()).isEqualTo(TypedValue.string(bytes("-2")));
        assertThat(notApplied.applied()).isFalse();
        assertThat(notApplied.value()).isEqualTo(TypedValue.string(bytes("-2")));
        assertThat(notApplied.version()).isEqualTo(second.version());
        assertThat(removed.value()).isEqualTo(TypedValue.string(bytes("-2")));
        assertThat(changed(new AtomicOperation.Replace(TypedValue.string(bytes("x")), 0))
                        .applied())
                .isFalse();
    }

    @Test
    void traceReportsReplicaCount() {
        bench.submit(new ClientRequest.AtomicUpdate(
                7,
                1,
                bench.inFiveSeconds(),
                KEY,
                new AtomicOperation.Increment(1, 0),
                true,
                null,
                List.of(),
                Consistency.SERIAL));

        Trace trace = requireNonNull(bench.trace());
        assertThat(trace.kind()).isEqualTo(Trace.Kind.CHANGE);
        assertThat(trace.outcome()).isEqualTo(new Trace.RequestOutcome.Done(1));
    }

    @Test
    void invalidOperationChangesNothing() {
        changed(new AtomicOperation.GetAndPut(TypedValue.string(bytes("text")), 0));

        assertThat(badRequest(KEY, new AtomicOperation.Increment(1, 0))).contains("not an integer");
        assertThat(badRequest(KEY, new AtomicOperation.Increment(1, -2))).contains("time to live");
        assertThat(badRequest(KEY, new AtomicOperation.GetAndPut(TypedValue.string(bytes("x")), Long.MAX_VALUE)))
                .contains("time to live");
        assertThat(badRequest(Key.of("foreign", "key"), new AtomicOperation.GetAndRemove()))
                .contains("'foreign'");
        assertThat(changed(new AtomicOperation.GetAndRemove()).value()).isEqualTo(TypedValue.string(bytes("text")));
    }

    @Test
    void rejectsOversizedValue() {
        ShardTestBench narrow = new ShardTestBench(
                Layouts.ring(1), settings -> ShardTestBench.withBounds(settings, new Limits(3, 10), 100, 1_000));
        byte[] eleven = "eleven byte".getBytes(StandardCharsets.UTF_8);

        for (AtomicOperation operation : List.of(
                new AtomicOperation.PutIfAbsent(TypedValue.string(eleven), 0),
                new AtomicOperation.Replace(TypedValue.string(eleven), 0),
                new AtomicOperation.CompareAndSet(TypedValue.string(bytes("old")), TypedValue.string(eleven), 0),
                new AtomicOperation.GetAndPut(TypedValue.string(eleven), 0))) {
            narrow.replies.clear();
            narrow.submit(new ClientRequest.AtomicUpdate(1, 1, narrow.inFiveSeconds(), KEY, operation));
            assertThat(narrow.failure(Failure.BadRequest.class).detail()).contains("11 B");
        }
        assertThat(narrow.storage.writes).isZero();
    }

    @Test
    void appliesDefaultTtlOfCache() {
        Key brief = Key.of("brief", "key");

        change(brief, new AtomicOperation.Increment(1, ClientRequest.TTL_CACHE_DEFAULT));

        assertThat(bench.storage.held.get(brief))
                .isInstanceOfSatisfying(
                        Cell.Live.class,
                        cell -> assertThat(cell.expiresAtMillis()).isEqualTo(WALL_MILLIS + 60_000));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void doesNotUsePreparedBallotAfterPlainWrite(boolean usesNearReplica) {
        ShardTestBench three = new ShardTestBench(Layouts.ring(3)).withNearReplica(usesNearReplica);
        for (int change = 0; change < 2; change++) {
            increment(three);
            three.promise(SECOND, null);
            accept(three);
        }
        Version prepared = three.lastTo(SECOND, PeerRequest.Accept.class).next();
        assertThat(prepared).isNotNull();
        three.put("7", Consistency.TWO);
        three.acknowledge(SECOND);

        increment(three);

        three.promise(SECOND, null);
        accept(three);
        assertThat(three.result(Changed.class).version()).isGreaterThan(prepared);
        assertThat(((Changed) three.result()).value()).isEqualTo(TypedValue.string(bytes("8")));
    }

    private static void increment(ShardTestBench three) {
        three.replies.clear();
        three.submit(
                new ClientRequest.AtomicUpdate(7, 1, three.inFiveSeconds(), KEY, new AtomicOperation.Increment(1, 0)));
    }

    private static void accept(ShardTestBench three) {
        three.receive(
                SECOND,
                new PeerReply.Accepted(
                        three.lastTo(SECOND, PeerRequest.Accept.class).id(), 1));
    }

    private String badRequest(Key key, AtomicOperation operation) {
        return ((Failure.BadRequest) ((ClientReply.Failed) change(key, operation)).failure()).detail();
    }
}

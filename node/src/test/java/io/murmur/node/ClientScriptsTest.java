package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.ScriptResult;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.wire.ScriptValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the scripts and bounded increments of the Java client, on three nodes with two shards. */
@Timeout(120)
class ClientScriptsTest {

    private static final String INCREMENT = "return redis.call('INCR', KEYS[1])";

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster(Map.of("shards", "2"), "a", "b", "c");

    private final MurmurClient client = CLUSTER.get().client();
    private final Cache<String, String> cache = TestCluster.strings(client).withTimeout(Duration.ofMinutes(1));

    ClientScriptsTest() throws Exception {}

    @AfterEach
    void close() {
        client.close();
    }

    private ScriptResult eval(String script, Object... arguments) {
        return cache.eval(script, List.of("key"), List.of(arguments));
    }

    @Test
    void convertsArgumentsAndResults() {
        List<ScriptResult> items = eval(
                        "return {KEYS[1], ARGV[1], ARGV[2] + 1, {ARGV[3]}, false, true, {double = 0.5}}",
                        "é",
                        2,
                        new byte[] {-1})
                .asList();

        assertThat(items.get(0).asString()).isEqualTo("key");
        assertThat(items.get(1).asString()).isEqualTo("é");
        assertThat(items.get(2).asLong()).isEqualTo(3);
        assertThat(items.get(3).asList().getFirst().as(Codec.bytes())).containsExactly(-1);
        assertThat(items.subList(4, 7)).hasToString("[nil, 1, '0.5']");
        assertThat(eval("return").isNil()).isTrue();
        assertThatIllegalStateException()
                .isThrownBy(items.get(1)::asLong)
                .withMessageContaining("a string, not an integer");
        assertThatIllegalArgumentException().isThrownBy(() -> eval("return", Duration.ZERO));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "error('broken') | broken",
                "return redis.error_reply('TRYAGAIN later') | TRYAGAIN later",
                "return {1, {err = 'nested'}} | nested",
                "redis.call('LPUSH', KEYS[1], 1) | WRONGTYPE",
                "redis.call('SUBSCRIBE', 'a') | not allowed",
                "return string.rep('x', 1100000) | result exceeds",
                "( | compiling"
            })
    void failedScriptChangesNothing(String end, String message) {
        assertThatThrownBy(
                        () -> eval("redis.call('SET', KEYS[1], 1); redis.call('SET', 'other', 1) do " + end + " end"))
                .isInstanceOfSatisfying(
                        InvalidRequestException.class,
                        e -> assertThat(e.effect()).isEqualTo(MurmurException.Effect.NONE))
                .hasMessageContaining(message);
        assertThat(cache.size()).isZero();
    }

    @Test
    void readOnlyScriptCannotWrite() {
        cache.put("key", "1");

        assertThat(cache.evalReadOnly("return redis.call('GET', KEYS[1])", List.of("key"), List.of())
                        .asLong())
                .isOne();
        assertThatThrownBy(() -> cache.evalReadOnly(INCREMENT, List.of("key"), List.of()))
                .hasMessageContaining("read-only");
    }

    @Test
    void publishesAfterTheCommitUnlessReadOnly() throws Exception {
        String script = "redis.call('PUBLISH', 'news', ARGV[1]) return 7";
        try (RespClient subscriber = new RespClient(CLUSTER.get().node("b").respPort())) {
            subscriber.run("SUBSCRIBE news");
            assertThatThrownBy(() -> cache.evalReadOnly(script, List.of(), List.of("lost")))
                    .hasMessageContaining("cannot publish");

            assertThat(eval(script, "hello").asLong()).isEqualTo(7);
            assertThat(subscriber.receive()).contains("hello");
        }
    }

    @Test
    void usesTheCacheOfItsHandleWhateverThePrefix() throws Exception {
        String other = CLUSTER.newCache();
        cache.eval(INCREMENT, List.of(other + ":key"), List.of());

        assertThat(cache.get(other + ":key")).contains("1");
        assertThatThrownBy(() ->
                        client.cache("absent", Codec.string(), Codec.string()).eval("return", List.of(), List.of()))
                .hasMessageContaining("there is no cache 'absent'");
    }

    @Test
    void longScriptMovesToAWorkerAndCommitsOnce() {
        String script = "for i = 1, 12000 do redis.call('SETBIT', KEYS[1], i, 1) end redis.call('INCR', 'runs')"
                + " return redis.call('BITCOUNT', KEYS[1])";

        assertThat(eval(script).asLong()).isEqualTo(12_000);
        assertThat(cache.get("runs")).contains("1");
    }

    @Test
    void concurrentScriptsEachGetTheirOwnResult() {
        List<CompletableFuture<ScriptResult>> calls = IntStream.range(0, 300)
                .mapToObj(_ -> cache.async().eval(INCREMENT, List.of("key"), List.of()))
                .toList();

        assertThat(calls.stream().map(call -> call.join().asLong()))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, 300).boxed().toList());
    }

    @Test
    void allAttemptsHaveTheResultOfOne() throws Exception {
        UUID session = UUID.randomUUID();
        Version start = new Version(0, new NodeId(1, 1)).later(System.currentTimeMillis());
        IdempotencyKey first = new IdempotencyKey(start, System.nanoTime(), false, 1);

        assertThat(attempt("a", new CommitId(session, 1), first.asRetry())).isEqualTo(new ScriptValue.Int(1));
        cache.increment("key", 10);
        assertThat(attempt("b", new CommitId(session, 1), first)).isEqualTo(new ScriptValue.Int(1));
        assertThat(attempt("c", new CommitId(session, 2), first)).isEqualTo(new ScriptValue.Int(12));
        assertThat(attempt("a", new CommitId(session, 1), first.asRetry())).isInstanceOf(ClientReply.Failed.class);
        assertThat(cache.get("key")).contains("12");
    }

    /** Returns the script's value, or the failure. */
    private static Object attempt(String node, CommitId id, IdempotencyKey origin) throws Exception {
        try (RawConnection connection =
                RawConnection.connectAsClient(CLUSTER.get().port(node))) {
            connection.send(new ClientRequest.Script(
                    1,
                    0,
                    System.nanoTime() + Duration.ofMinutes(1).toNanos(),
                    "default",
                    Codec.string().encode(INCREMENT),
                    List.of(Codec.string().encode("key")),
                    List.of(),
                    Consistency.SERIAL,
                    id,
                    origin));
            ClientReply.Result result = ((ClientReply.One) connection.receive()).result();
            return result instanceof ClientReply.Changed changed
                    ? ScriptValue.decode(Objects.requireNonNull(changed.value()).bytes())
                    : result;
        }
    }

    @Test
    void boundedIncrementSellsEachUnitOnce() {
        cache.put("stock", "90");
        List<CompletableFuture<OptionalLong>> calls = IntStream.range(0, 100)
                .mapToObj(_ -> cache.async().incrementWithin("stock", -1, 0, Long.MAX_VALUE))
                .toList();

        assertThat(calls.stream().flatMapToLong(call -> call.join().stream()))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.range(0, 90).boxed().toList());
        assertThat(cache.get("stock")).contains("0");
    }

    @Test
    void boundedIncrementChangesNothingOutsideItsBounds() {
        assertThat(cache.incrementWithin("key", -1, 0, 9)).isEmpty();
        assertThat(cache.incrementWithin("key", 10, 0, 9)).isEmpty();
        assertThat(cache.get("key")).isEmpty();
        assertThat(cache.incrementWithin("key", 9, 0, 9)).hasValue(9);
        assertThat(cache.incrementWithin("key", Long.MAX_VALUE, Long.MIN_VALUE, Long.MAX_VALUE))
                .isEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> cache.incrementWithin("key", 1, 1, 0));
    }
}

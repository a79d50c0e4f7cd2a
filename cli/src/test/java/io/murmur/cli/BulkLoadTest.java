package io.murmur.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.cache.BulkOperations;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.migration.load.BulkEntryWriter;
import io.murmur.migration.load.RdbLoader;
import io.murmur.migration.load.SavedPages;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.node.TestCluster;
import io.murmur.protocol.ClientRequest.BulkEntry;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the writes with which imports, migrations and restores load a cluster. */
@Timeout(60)
class BulkLoadTest {

    private static final long EXPIRY_MILLIS = 4_102_444_800_123L;

    @TempDir
    private static Path data = Path.of(".");

    private static @Nullable TestCluster cluster;

    private final MurmurClient client = Objects.requireNonNull(cluster).client();
    private final RespClient redis;

    BulkLoadTest() throws IOException {
        redis = new RespClient(Objects.requireNonNull(cluster).node("a").respPort());
    }

    @BeforeAll
    static void start() throws Exception {
        cluster = TestCluster.started(data, Map.of("limits.max-key-bytes", "100B"), "a");
    }

    @AfterAll
    static void stop() throws IOException {
        Objects.requireNonNull(cluster).close();
    }

    @AfterEach
    void clear() throws IOException {
        redis.run("FLUSHDB");
        redis.close();
        client.close();
    }

    @Test
    void keepsValuesAndExactExpiryTimes() throws Exception {
        redis.run("FLUSHDB");
        redis.run("MSET absent old expired old");
        List<RedisKeyState> states = new ArrayList<>(List.of(
                state("small", hash(2, Cell.NEVER), EXPIRY_MILLIS),
                state("medium", hash(100, Cell.NEVER), EXPIRY_MILLIS),
                state("large", hash(1000, Cell.NEVER), EXPIRY_MILLIS),
                state("persistent", text("value"), Cell.NEVER),
                state("absent", null, Cell.NEVER),
                state("expired", text("value"), 1)));
        IntStream.range(0, 300).forEach(i -> states.add(state("key" + i, text("value" + i), EXPIRY_MILLIS + i)));
        load(client, states);
        BulkEntryWriter writer = new BulkEntryWriter(client, rejection -> {});
        writer.write("default", bytes("tagged"), TypedValue.string(bytes("v")), EXPIRY_MILLIS, SavedPages.NONE, "tag");
        assertThat(writer.finish()).isOne();

        for (String key : List.of("small", "medium", "large", "tagged", "key0")) {
            assertThat(redis.run("PEXPIRETIME " + key)).as(key).isEqualTo(String.valueOf(EXPIRY_MILLIS));
        }
        assertThat(redis.run("PEXPIRETIME key299")).isEqualTo(String.valueOf(EXPIRY_MILLIS + 299));
        assertThat(redis.run("PEXPIRETIME persistent")).isEqualTo("-1");
        assertThat(redis.run("MGET key7 absent expired")).isEqualTo("[\"value7\", nil, nil]");
        assertThat(redis.run("HGET medium field99")).isEqualTo('"' + value(99) + '"');
        assertThat(redis.run("HGET large field999")).isEqualTo('"' + value(999) + '"');
        assertThat(redis.run("DBSIZE")).isEqualTo("305");
    }

    @Test
    void pagesStayInlineUntilTheFirstChange() throws Exception {
        RedisValue hash = hash(100, Cell.NEVER);
        load(client, List.of(state("{a}1", hash, Cell.NEVER), state("{a}2", hash, Cell.NEVER)));
        assertThat(root(client, "{a}1").inlineBytes()).isPositive();
        assertThat(root(client, "{a}1").id()).isNotEqualTo(root(client, "{a}2").id());
        assertThat(root(client, "{a}1").id().slot())
                .isEqualTo(Key.of("default", "a").slot());
        String content = redis.run("HGETALL {a}2");

        redis.run("HSET {a}1 new value");
        Await.until("the pages have their own cells", () -> root(client, "{a}1").inlineBytes() == 0);

        redis.run("HDEL {a}1 new");
        assertThat(redis.run("HGETALL {a}1")).isEqualTo(content);
    }

    @Test
    void sweeperDeletesExpiredElementsOfInlinePages() throws Exception {
        load(client, List.of(state("hash", hash(100, EXPIRY_MILLIS), Cell.NEVER)));
        assertThat(root(client, "hash").inlineBytes()).isPositive();
        assertThat(redis.run("HPEXPIRETIME hash FIELDS 1 field7")).isEqualTo("[" + EXPIRY_MILLIS + "]");

        load(client, List.of(state("soon", hash(100, System.currentTimeMillis() + 1_000), Cell.NEVER)));

        // A read would not delete the field.
        Await.until("the hash has been changed", () -> root(client, "soon").inlineBytes() == 0);
        assertThat(redis.run("HEXISTS soon field7")).isEqualTo("0");
    }

    @Test
    void keepsExpiryTimeBeyondTheLongestTtl() throws Exception {
        load(client, List.of(state("key", text("v"), Cell.LATEST_EXPIRY)));

        assertThat(redis.run("PEXPIRETIME key")).isEqualTo(String.valueOf(Long.MAX_VALUE));
    }

    @Test
    void namesTheKeyThatTheClusterRejects() {
        List<RedisKeyState> states =
                List.of(state("good", text("v"), Cell.NEVER), state("k".repeat(101), text("v"), Cell.NEVER));

        assertThatThrownBy(() -> load(client, states))
                .isInstanceOf(MigrationException.class)
                .hasMessageContainingAll("key 'kkk", "key too large");
    }

    @Test
    void nodeRejectsRootThatIsIncompleteOrDamagedOrBelongsToAnotherSlot() throws Exception {
        load(client, List.of(state("hash", hash(100, Cell.NEVER), Cell.NEVER)));
        StoredRoot root = root(client, "hash");
        Cache<String, String> cache = TestCluster.strings(client);
        BulkOperations bulk = new BulkOperations(((InternalCache<String, String>) cache.async()).requests());
        byte[] damaged = root.value().bytes().clone();
        damaged[damaged.length - 1] ^= 1;

        for (BulkEntry entry : List.of(
                new BulkEntry(Key.of("default", "{hash}copy"), root.value().withBytes(damaged), Cell.NEVER),
                new BulkEntry(Key.of("default", "{hash}copy"), root.withPageNumbersAbove(0), Cell.NEVER),
                new BulkEntry(Key.of("default", "{hash}copy"), root.without(name -> true), Cell.NEVER),
                new BulkEntry(Key.of("default", "other"), root.value(), Cell.NEVER),
                new BulkEntry(Key.of("default", "other"), root.value().withBytes(new byte[40]), Cell.NEVER))) {
            assertThat(bulk.putAll(List.of(entry), RequestOptions.defaults())
                            .join()
                            .get(entry.key()))
                    .hasMessageContaining("must have all its pages inline");
        }
    }

    private static void load(MurmurClient client, List<RedisKeyState> states) throws Exception {
        new RdbLoader(client, data).replace(states, database -> "default");
    }

    private static StoredRoot root(MurmurClient client, String key) {
        return StoredRoot.of(client.cache("default", Codec.string(), BulkEntryWriter.RAW)
                .get(key)
                .orElseThrow());
    }

    private static RedisKeyState state(String key, @Nullable RedisValue value, long expiresAtMillis) {
        return new RedisKeyState(new DatabaseKey(0, bytes(key)), value, expiresAtMillis);
    }

    private static RedisValue text(String text) {
        return new RedisValue.Text(bytes(text));
    }

    /** Returns a hash in which only the eighth field has the expiry time. */
    private static RedisValue hash(int fields, long expiresAtMillis) {
        return new RedisValue.Fields(IntStream.range(0, fields)
                .mapToObj(i -> new RedisValue.Field(
                        bytes("field" + i), bytes(value(i)), i == 7 ? expiresAtMillis : Cell.NEVER))
                .toList());
    }

    private static String value(int number) {
        return number + "x".repeat(100);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}

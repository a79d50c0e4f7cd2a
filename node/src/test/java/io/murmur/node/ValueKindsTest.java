package io.murmur.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MapView;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.RespClient;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that only its kind gives a value a meaning, through the Java client and the Redis protocol. */
@Timeout(120)
class ValueKindsTest {

    /** The bytes that marked collections, locks, tags and placeholders up to cluster version 3, as Latin-1 text. */
    private static final List<String> FORMER_PREFIXES = Stream.concat(
                    IntStream.rangeClosed(0, 12).mapToObj(code -> "Ámurþ\u001D§[" + (char) code),
                    IntStream.rangeClosed(1, 3).mapToObj(code -> "\0Murmur\0" + (char) code))
            .toList();

    private static final Codec<String> LATIN_1 =
            Codec.of(text -> text.getBytes(ISO_8859_1), bytes -> new String(bytes, ISO_8859_1));

    private static final TypedValue LEASE = TypedValue.placeholder(Kind.LOAD_LEASE, new UUID(1, 2));

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private MurmurClient client;
    private Cache<String, String> cache;
    private Cache<String, TypedValue> raw;
    private RespClient redis;

    @SuppressWarnings("NullAway.Init")
    ValueKindsTest() {}

    @BeforeEach
    void connect() throws Exception {
        String name = CLUSTER.newCache();
        client = CLUSTER.get().client();
        cache = client.cache(name, Codec.string(), LATIN_1);
        raw = client.cache(name, Codec.string(), Codec.raw(TypedValue::kindCode, TypedValue::bytes, TypedValue::of));
        redis = new RespClient(CLUSTER.get().node("b").respPort());
        redis.run("MURMUR CACHE " + name);
    }

    @AfterEach
    void close() throws Exception {
        redis.close();
        client.close();
    }

    /** Runs a command whose arguments are Latin-1 text, and fails on an error reply. */
    private String execute(String... command) throws IOException {
        StringBuilder request = new StringBuilder("*" + command.length + "\r\n");
        for (String word : command) {
            request.append("$" + word.length() + "\r\n" + word + "\r\n");
        }
        redis.sendRaw(request.toString().getBytes(ISO_8859_1));
        String reply = redis.receive();
        assertThat(reply).as(command[0]).doesNotContain("(error)");
        return reply;
    }

    /** Checks through both protocols that a key holds a string, and deletes it. */
    private void takeString(String key, String value) throws IOException {
        assertThat(cache.get(key)).as(key).contains(value);
        assertThat(execute("EVAL", "return redis.call('GET', KEYS[1]) == ARGV[1]", "1", key, value))
                .isEqualTo("1");
        assertThat(execute("STRLEN", key)).isEqualTo(Integer.toString(value.length()));
        assertThat(execute("DEL", key)).isEqualTo("1");
    }

    @Test
    void redisCommandsStoreAnyBytes() throws Exception {
        for (String value : FORMER_PREFIXES) {
            execute("SET", "set", value);
            execute("SET", "setnx", value, "NX");
            execute("MSET", "mset", value, "bit", (char) (value.charAt(0) ^ 1) + value.substring(1));
            execute("SETBIT", "bit", "7", Integer.toString(value.charAt(0) & 1));
            execute("APPEND", "append", value.substring(0, 4));
            execute("APPEND", "append", value.substring(4));
            execute("SETRANGE", "range", "0", value);
            execute("BITOP", "OR", "or", "set");
            execute("EVAL", "redis.call('RESTORE', KEYS[1], 0, redis.call('DUMP', KEYS[2]))", "2", "restore", "set");
            execute("MULTI");
            execute("SET", "multi", value);
            execute("COPY", "set", "copy");
            execute("EXEC");

            for (String key : "set setnx mset bit append range or restore multi copy".split(" ")) {
                takeString(key, value);
            }
        }
    }

    @Test
    void javaClientStoresAnyBytes() throws Exception {
        for (String value : FORMER_PREFIXES) {
            cache.put("put", value);
            cache.putAll(Map.of("all", value));
            cache.put("tagged", value, RequestOptions.defaults().tags("tag"));
            cache.putIfAbsent("cas", value);

            assertThat(cache.putIfAbsent("cas", "other").currentValue()).contains(value);
            assertThat(cache.compareAndSet("cas", value, value + "!").applied()).isTrue();
            takeString("cas", value + "!");
            for (String key : List.of("put", "all", "tagged")) {
                takeString(key, value);
            }
        }
    }

    @Test
    void loadingAndNearCachesReturnAnyBytes() {
        LoadingCache<String, String> loading = cache.loading(Optional::of, LoadingOptions.defaults());
        NearCache<String, String> near = cache.near(1 << 20, Duration.ofSeconds(1));
        for (String value : FORMER_PREFIXES) {
            assertThat(loading.get(value)).contains(value);
            assertThat(loading.getIfPresent(value)).contains(value);
            assertThat(near.get(value)).contains(value);
        }
    }

    @Test
    void stringWithTheBytesOfAnotherKindIsNotThatValue() throws Exception {
        execute("HSET", "hash", "field", "value");
        raw.put("leased", LEASE);

        for (String key : List.of("hash", "leased")) {
            TypedValue stored = raw.get(key).orElseThrow();
            String bytes = LATIN_1.decode(stored.bytes());
            cache.put("copy", bytes);

            takeString("copy", bytes);
            assertThat(raw.compareAndDelete(key, TypedValue.string(stored.bytes()))
                            .applied())
                    .isFalse();
        }
    }

    @Test
    void clientCannotWriteInternalKindsOrRoots() {
        for (Kind kind : Kind.values()) {
            TypedValue value = new TypedValue(kind, new byte[0]);
            if (value.isPaged() || kind.group() == TypedValue.Group.INTERNAL) {
                assertThatThrownBy(() -> raw.put("k", value)).hasMessageContaining("bad request");
                assertThatThrownBy(() -> raw.getAndPut("k", value)).hasMessageContaining("bad request");
                assertThatThrownBy(() -> raw.putAll(Map.of("k", value))).hasMessageContaining("bad request");
            }
        }
        assertThat(raw.get("k")).isEmpty();
    }

    @Test
    void redisSeesPlaceholderAsAbsentKey() throws Exception {
        raw.putAll(Map.of("k", LEASE, "counter", LEASE, "list", TypedValue.CACHED_MISS));

        assertThat(execute("GET", "k")).isEqualTo(execute("GET", "absent"));
        assertThat(execute("EXISTS", "k", "list")).isEqualTo("0");
        assertThat(execute("TYPE", "k")).isEqualTo(execute("TYPE", "absent"));
        assertThat(execute("EVAL", "return redis.call('EXISTS', KEYS[1])", "1", "k"))
                .isEqualTo("0");
        assertThat(execute("INCR", "counter")).isEqualTo("1");
        execute("WATCH", "k");
        execute("MULTI");
        execute("RPUSH", "list", "a");
        assertThat(execute("EXEC")).isEqualTo("[1]");
        assertThat(raw.get("k")).contains(LEASE);
    }

    @Test
    void listingsAndCountsOmitPlaceholders() throws Exception {
        execute("FLUSHDB");
        raw.putAll(Map.of("loading", LEASE, "missing", TypedValue.CACHED_MISS));
        execute("SET", "present", "value");

        assertThat(execute("KEYS", "*")).isEqualTo("[\"present\"]");
        assertThat(execute("RANDOMKEY")).isEqualTo("\"present\"");
        assertThat(execute("DBSIZE")).isEqualTo("1");
        assertThat(cache.keys()).containsExactly("present");
        assertThat(raw.keys()).containsExactlyInAnyOrder("loading", "missing", "present");

        cache.deleteByPrefix("load");
        assertThat(raw.get("loading")).isEmpty();
    }

    @Test
    void countOmitsPlaceholdersOfAPartitionThatItMustList() throws Exception {
        // Replicas cannot count a partition that has a key with tags.
        cache.put("{slot}tagged", "value", RequestOptions.defaults().tags("tag"));
        raw.putAll(Map.of("{slot}loading", LEASE, "{slot}missing", TypedValue.CACHED_MISS));

        assertThat(execute("DBSIZE")).isEqualTo("1");
    }

    @Test
    void viewSeesPlaceholderAsAbsentKey() {
        raw.put("k", TypedValue.CACHED_MISS);
        MapView<String, String> map = cache.mapView("k", Codec.string(), Codec.string());

        assertThat(map.get("field")).isEmpty();
        map.put("field", "value");
        assertThat(map.get("field")).contains("value");
    }

    @Test
    void redisDeletionCancelsLoad() throws Exception {
        raw.putAll(Map.of("plain", LEASE, "script", LEASE, "one", LEASE, "two", LEASE));

        assertThat(execute("DEL", "plain")).isEqualTo("0");
        execute("EVAL", "redis.call('DEL', KEYS[1])", "1", "script");
        execute("UNLINK", "one", "two");

        assertThat(raw.getAll(List.of("plain", "script", "one", "two")).succeeded())
                .isEmpty();
    }
}

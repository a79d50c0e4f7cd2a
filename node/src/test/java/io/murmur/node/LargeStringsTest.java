package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests paged strings in a cluster, through a node that did not write them and through the Java client. */
@Timeout(120)
class LargeStringsTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster(Map.of("limits.max-value-bytes", "128MiB"), "a", "b");

    /** Too large for a cell. */
    private static final String HUGE = text(9 << 20);

    /** Paged if it is appended. */
    private static final String LARGE = text(100_000);

    private RespClient writer;
    private RespClient reader;
    private MurmurClient client;
    private Cache<String, String> cache;

    private static String text(int length) {
        StringBuilder text = new StringBuilder(length + 10);
        for (int number = 0; text.length() < length; number++) {
            text.append(number).append(',');
        }
        return text.substring(0, length);
    }

    @BeforeEach
    void connect() throws Exception {
        writer = new RespClient(CLUSTER.get().node("a").respPort());
        reader = new RespClient(CLUSTER.get().node("b").respPort());
        client = CLUSTER.get().client();
        cache = TestCluster.strings(client);
    }

    @AfterEach
    void close() throws Exception {
        writer.close();
        reader.close();
        client.close();
        assertThat(CLUSTER.get().node("b").engine().pages().reservedBytes()).isZero();
    }

    /** Compares without printing megabytes. */
    private void assertHolds(String key, String expected) throws IOException {
        assertThat(reader.execute("GET", key).equals('"' + expected + '"'))
                .as(key)
                .isTrue();
    }

    @Test
    void storesStringsThatExceedACell() throws Exception {
        assertThat(writer.execute("SET", "key", HUGE, "EX", "1000")).isEqualTo("OK");
        assertHolds("key", HUGE);
        assertThat(Long.parseLong(reader.run("TTL key"))).isBetween(900L, 1000L);
        assertThat(Long.parseLong(reader.run("MEMORY USAGE key"))).isBetween(9L << 20, 10L << 20);
        assertThat(reader.run("SCAN 0 TYPE string COUNT 100000")).contains("key");
        assertThat(writer.execute("SET", "key", HUGE, "NX")).isEqualTo("nil");
        assertThatThrownBy(() -> cache.get("key")).hasMessageContaining("read it with a Redis client");
        assertThat(writer.execute("RPUSH", "list", HUGE)).contains("except in commands that store a string");
    }

    @Test
    void transactionUploadsAndChangesAString() throws Exception {
        writer.run("MULTI");
        writer.execute("MSET", "key", HUGE, "small", "value");
        writer.run("APPEND key end");
        writer.run("GETRANGE key -3 -1");
        assertThat(writer.run("EXEC")).isEqualTo("[OK, " + (HUGE.length() + 3) + ", \"end\"]");
        assertHolds("key", HUGE + "end");
    }

    @Test
    @Tag("soak")
    void storesAndScansMoreThanACommandCanHoldInMemory() throws Exception {
        String text = text(100_000_000);
        long bits = text.chars().mapToLong(Integer::bitCount).sum();
        assertThat(writer.execute("SET", "key", text)).isEqualTo("OK");
        assertThat(reader.run("BITCOUNT key")).isEqualTo(Long.toString(bits));
        assertThat(reader.execute("EVAL", "return redis.call('BITCOUNT', KEYS[1])", "1", "key"))
                .isEqualTo(Long.toString(bits));
        assertThat(reader.run("COPY key copy")).isEqualTo("1");
        assertHolds("copy", text);
    }

    @Test
    void javaClientReadsPagedStrings() throws Exception {
        List<String> keys = List.of("k1", "k2", "k3", "k4");
        for (String key : keys) {
            writer.run("SETRANGE " + key + " 3000000 " + key);
        }
        cache.put("flat", "value");

        assertThat(cache.get("k1").orElseThrow().equals("\0".repeat(3_000_000) + "k1"))
                .isTrue();
        Map<String, String> all =
                cache.getAll(List.of("k1", "k2", "flat", "k3", "absent", "k4")).succeeded();
        assertThat(all.keySet()).containsExactlyInAnyOrder("k1", "k2", "flat", "k3", "k4");
        keys.forEach(key -> assertThat(Objects.requireNonNull(all.get(key)).substring(3_000_000))
                .isEqualTo(key));
    }

    @Test
    void atomicOperationsOfTheJavaClientSeeTheString() throws Exception {
        writer.execute("APPEND", "key", LARGE);
        assertThat(cache.putIfAbsent("key", "other").currentValue()).contains(LARGE);
        assertThat(cache.compareAndSet("key", "other", "new").currentValue()).contains(LARGE);
        assertThat(cache.compareAndSet("key", LARGE, "new").applied()).isTrue();

        writer.execute("APPEND", "key", LARGE);
        assertThat(cache.getAndPut("key", "")).contains("new" + LARGE);

        writer.execute("APPEND", "key", LARGE);
        assertThat(cache.compareAndDelete("key", LARGE).applied()).isTrue();
        assertThat(reader.run("EXISTS key")).isEqualTo("0");
    }

    @Test
    void changeFeedDeliversTheString() throws Exception {
        try (ChangeFeed<String, String> feed = cache.changesAfter(ChangeFeed.START)) {
            String expected = "";
            // The first change may be part of the snapshot.
            for (int change = 0; change < 2; change++) {
                expected += LARGE;
                writer.execute("APPEND", "key", LARGE);
                String last = "";
                while (!last.equals(expected)) {
                    for (ChangeEvent<String, String> event : feed.poll(Duration.ofSeconds(1))) {
                        assertThat(event).isNotInstanceOf(ChangeEvent.Unreadable.class);
                        last = event instanceof ChangeEvent.Put<String, String> put ? put.value() : last;
                    }
                }
            }
        }
    }

    @Test
    void stringKeepsItsTagsWhileItGrows() throws Exception {
        cache.put("key", "", RequestOptions.defaults().tags("tag"));
        writer.execute("APPEND", "key", LARGE);
        assertThat(writer.run("BITOP OR key key absent")).isEqualTo("100000");
        assertThat(writer.run("SETRANGE key 9000000 x")).contains("while it has tags");
        assertHolds("key", LARGE);

        cache.invalidateTag("tag");
        assertThat(reader.run("EXISTS key")).isEqualTo("0");
    }
}

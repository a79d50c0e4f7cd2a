package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.Scale;
import io.murmur.spi.atomic.TransactionFunction;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that transactions complete although they are large or slow, and although their keys are busy. */
@Tag("slow")
@Timeout(300)
class RespLargeTransactionsTest {

    private static final int REPLY_TIMEOUT_MILLIS = 120_000;
    private static final int MAX_KEYS = 100_000;
    private static final int KEYS = Scale.of(MAX_KEYS);

    /** The values of {@link #MAX_KEYS} keys add up to just over 64 MiB. */
    private static final String VALUE = "x".repeat(672);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private RespClient client;

    @BeforeEach
    void connect() throws Exception {
        client = connect("a");
    }

    @AfterEach
    void close() throws IOException {
        client.close();
    }

    private static RespClient connect(String node) throws Exception {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), CLUSTER.get().node(node).respPort());
        RespClient connected = new RespClient(socket);
        socket.setSoTimeout(REPLY_TIMEOUT_MILLIS);
        return connected;
    }

    @Test
    @Tag("soak")
    void msetAndDelOfManyKeys() throws Exception {
        Stream<String> pairs = keys(MAX_KEYS).flatMap(key -> Stream.of(key, VALUE));
        try (Repeater other = new Repeater("a", "INCR unrelated")) {
            assertThat(client.execute(command("MSET", pairs))).isEqualTo("OK");
            assertThat(other.stop()).isPositive();
        }
        assertThat(client.execute(command("DEL", keys(MAX_KEYS)))).isEqualTo(String.valueOf(MAX_KEYS));
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void msetOfManyKeysCompletesWhileAnotherClientKeepsWritingOne() throws Exception {
        Stream<String> pairs = keys(KEYS).flatMap(key -> Stream.of(key, "atomic"));
        try (Repeater other = new Repeater("b", "MSET key" + KEYS / 2 + " small other small")) {
            assertThat(client.execute(command("MSET", pairs))).isEqualTo("OK");
            assertThat(other.stop()).isPositive();
        }
        assertThat(client.run("MGET key0 key" + (KEYS - 1))).isEqualTo("[\"atomic\", \"atomic\"]");
    }

    @Test
    @Tag("soak")
    void existsAndDelWorkBeyondTheLimitsOfATransaction() throws Exception {
        String value = "x".repeat(1_000_000);
        int count = TransactionFunction.MAX_READ_BYTES / value.length() + 1;
        for (String key : keys(count).toList()) {
            assertThat(client.execute("SET", key, value)).isEqualTo("OK");
        }
        try (Repeater other = new Repeater("b", "APPEND key0 x")) {
            assertThat(client.execute(command("EXISTS", keys(count)))).isEqualTo(String.valueOf(count));
            assertThat(other.stop()).isPositive();
        }
        assertThat(client.execute(command("DEL", keys(count)))).isEqualTo(String.valueOf(count));
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void multiOfManyKeys() throws Exception {
        client.run("MULTI");
        for (List<String> batch : Lists.partition(keys(KEYS).toList(), 1000)) {
            for (String key : batch) {
                client.send("APPEND", key, VALUE);
            }
            for (int index = 0; index < batch.size(); index++) {
                assertThat(client.receive()).isEqualTo("QUEUED");
            }
        }
        assertThat(client.run("EXEC"))
                .isEqualTo(Collections.nCopies(KEYS, VALUE.length()).toString());
        assertThat(client.run("DBSIZE")).isEqualTo(String.valueOf(KEYS));
    }

    @Test
    void multiOfManyCommandsWithoutKeys() throws Exception {
        client.run("MULTI");
        client.pipeline(Collections.nCopies(20_000, List.of("PING")));
        assertThat(client.run("EXEC"))
                .isEqualTo(Collections.nCopies(20_000, "PONG").toString());
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void scriptOfManyUndeclaredKeys() throws Exception {
        String each = "local sum = 0 for i = 1, " + KEYS + " do sum = sum + redis.call(%s) end return sum";
        assertThat(client.execute("EVAL", each.formatted("'APPEND', i, ARGV[1]"), "0", VALUE))
                .isEqualTo(String.valueOf(KEYS * VALUE.length()));
        assertThat(client.execute("EVAL", each.formatted("'DEL', i"), "0")).isEqualTo(String.valueOf(KEYS));
    }

    @Test
    void scriptWrites64MiBToOneList() throws Exception {
        String script =
                "for i = 1, 1024 do redis.call('RPUSH', KEYS[1], ARGV[1]) end return redis.call('LLEN', KEYS[1])";
        assertThat(client.execute("EVAL", script, "1", "list", "x".repeat(64 << 10)))
                .isEqualTo("1024");
        assertThat(client.run("LINDEX list 500")).hasSize((64 << 10) + 2);
    }

    @ParameterizedTest
    @CsvSource({"64, 1", "8, 8"})
    @Tag("soak")
    void replacesLargeValues(int keys, int mebibytes) throws Exception {
        for (String letter : List.of("a", "b")) {
            String value = letter.repeat(mebibytes << 20);
            client.run("MULTI");
            for (int key = 0; key < keys; key++) {
                client.execute("SET", "key" + key, value);
            }
            assertThat(client.run("EXEC"))
                    .isEqualTo(Collections.nCopies(keys, "OK").toString());
        }
        try (RespClient other = connect("b")) {
            for (int key = 0; key < keys; key++) {
                assertThat(other.run("GETRANGE key" + key + " " + ((mebibytes << 20) - 1) + " -1"))
                        .isEqualTo("\"b\"");
            }
        }
    }

    /** Follows BullMQ's {@code removeOnComplete}, which deletes six keys for each old job. */
    @Test
    void scriptRemovesManyOldJobs() throws Exception {
        client.execute(
                "EVAL",
                "for i = 1, 2000 do redis.call('HSET', 'job:' .. i, 'data', i) redis.call('ZADD', KEYS[1], i, i) end",
                "1",
                "completed");
        String remove = """
                for _, id in ipairs(redis.call('ZREVRANGEBYSCORE', KEYS[1], 1999, '-inf')) do
                  local job = 'job:' .. id
                  redis.call('HMGET', job, 'parentKey', 'parent')
                  redis.call('DEL', job, job .. ':logs', job .. ':dependencies', job .. ':processed',
                      job .. ':failed', job .. ':unsuccessful')
                end
                return redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', 1999)
                """;

        assertThat(client.execute("EVAL", remove, "1", "completed")).isEqualTo("1999");
        assertThat(client.run("DBSIZE")).isEqualTo("2");
    }

    @Test
    void slowChangesOfAListCompleteWhileAProducerPushes() throws Exception {
        for (int first = 0; first < 500_000; first += 10_000) {
            Stream<String> elements = IntStream.range(first, first + 10_000)
                    .mapToObj(index -> index % 50 == 0 ? "frequent" : "element-" + index);
            client.execute(command("RPUSH", Stream.concat(Stream.of("list"), elements)));
        }
        try (Repeater producer = new Repeater("b", "RPUSH list new")) {
            client.run("MULTI");
            client.run("LREM list 0 frequent");
            assertThat(client.run("EXEC")).isEqualTo("[10000]");
            String insert = "return redis.call('LINSERT', KEYS[1], 'BEFORE', 'element-499999', 'inserted') > 0";
            assertThat(client.execute("EVAL", insert, "1", "list")).isEqualTo("1");
            assertThat(client.run("LREM list 0 element-499998")).isEqualTo("1");

            assertThat(String.valueOf(490_000 + producer.stop())).isEqualTo(client.run("LLEN list"));
        }
    }

    @Test
    void msetCompletesWhileAnotherClientRepeatsSet() throws Exception {
        try (Repeater first = new Repeater("b", "SET k plain");
                Repeater second = new Repeater("c", "SET k plain")) {
            for (int round = 0; round < 100; round++) {
                assertThat(client.run("MSET k atomic other " + round)).isEqualTo("OK");
            }
            assertThat(first.stop()).isPositive();
            assertThat(second.stop()).isPositive();
        }
    }

    private static Stream<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(index -> "key" + index);
    }

    private static String[] command(String name, Stream<String> arguments) {
        return Stream.concat(Stream.of(name), arguments).toArray(String[]::new);
    }

    /** A client that repeats one command, which must never fail. */
    private static final class Repeater implements AutoCloseable {
        private final RespClient client;
        private final FutureTask<Integer> task;
        private volatile boolean isStopped;

        Repeater(String node, String command) throws Exception {
            client = connect(node);
            task = new FutureTask<>(() -> {
                int count = 0;
                for (; !isStopped; count++) {
                    assertThat(client.run(command)).matches("OK|\\d+");
                }
                return count;
            });
            Thread.ofPlatform().start(task);
        }

        /** Stops the client, and returns how often the command has run. */
        int stop() throws InterruptedException, ExecutionException {
            isStopped = true;
            return task.get();
        }

        @Override
        public void close() throws IOException {
            isStopped = true;
            client.close();
        }
    }
}

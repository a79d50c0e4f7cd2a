package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ListView;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueView;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the time of commands, writes that keep a value, and the turns of waiters, on three nodes and on Valkey. */
@Tag("redis")
@Timeout(120)
class TimeAndWaitersTest {
    private static final int CLIENTS = 6;
    private static final int TURNS = 120;

    /** A client that is descheduled before it blocks again misses some turns, even on Valkey. */
    private static final int MAX_WAITED_TURNS = 3 * CLIENTS;

    private static LocalCluster cluster;
    private static OriginalRedis valkey;
    private static OriginalRedis redis;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        valkey = OriginalRedis.start(RedisRelease.VALKEY_9_1.server(), folder);
        redis = OriginalRedis.start(RedisRelease.REDIS_8_8.server(), folder);
        cluster = NodeProcesses.builder(folder.resolve("murmur"), 3).build();
        cluster.startEmpty();
    }

    @AfterAll
    static void stop() {
        valkey.close();
        redis.close();
        cluster.close();
    }

    private static RespClient connect(boolean isValkey, int client) throws IOException {
        return new RespClient(isValkey ? valkey.port() : cluster.respPort(client % 3));
    }

    @ParameterizedTest
    @CsvSource({"true, 30", "true, 1", "false, 30", "false, 1"})
    void rateLimiterAdmitsExactlyItsLimit(boolean isValkey, int clients) throws Exception {
        String script = """
    if redis.call('ZCARD', KEYS[1]) >= 200 then return 0 end
    local time = redis.call('TIME')
    redis.call('ZADD', KEYS[1], time[1], time[1] .. '.' .. time[2])
    return 1""";
        List<String> request = List.of("EVAL", script, "1", "limit" + clients);
        AtomicInteger admitted = new AtomicInteger();
        inParallel(clients, index -> {
            try (RespClient client = connect(isValkey, index)) {
                admitted.addAndGet(
                        Collections.frequency(client.pipeline(Collections.nCopies(450 / clients, request)), 1L));
            }
        });
        assertThat(admitted).hasValue(200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void scriptHasOneTime(boolean isValkey) throws IOException {
        String script = """
    redis.call('HSET', 'hash', 'f', 5)
    redis.call('HPEXPIRE', 'hash', 2, 'FIELDS', 1, 'f')
    redis.call('SET', 'short', 1, 'PX', 2)
    for i = 1, 3e6 do end
    local time = redis.call('TIME')
    local now = time[1] * 1000 + math.floor(time[2] / 1000)
    return {redis.call('HGET', 'hash', 'f'), redis.call('HPTTL', 'hash', 'FIELDS', 1, 'f'),
        redis.call('HINCRBY', 'hash', 'f', 1), redis.call('PTTL', 'short'),
        redis.call('PEXPIRETIME', 'short') - now, redis.call('XADD', 'log', '*', 'f', 1):match('%d+') - now}""";
        try (RespClient client = connect(isValkey, 1)) {
            assertThat(client.execute("EVAL", script, "3", "hash", "short", "log"))
                    .isEqualTo("[\"5\", [2], 6, 2, 2, 0]");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transactionHasOneTime(boolean isValkey) throws IOException {
        try (RespClient client = connect(isValkey, 2)) {
            List<?> replies = (List<?>) Objects.requireNonNull(
                    run(client, "MULTI; SET brief 1 PX 2; " + "TIME; PTTL brief; ".repeat(2000) + "EXEC"));
            assertThat(Set.<Object>copyOf(replies)).containsOnly("OK", replies.get(1), 2L);
            assertThat(run(client, "MULTI; TIME; EXEC"))
                    .isInstanceOf(List.class)
                    .isNotEqualTo(List.of(replies.get(1)));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "RPUSH q t, BLPOP none q 0",
        "RPUSH q t, BLMOVE q done LEFT LEFT 0",
        "RPUSH q t t, BLMPOP 0 1 q LEFT COUNT 2",
        "ZADD q 1 t, BZPOPMIN q 0",
        "XADD q * t 1, XREADGROUP GROUP g c BLOCK 0 NOACK STREAMS q >"
    })
    void blockedClientsTakeTurns(String give, String take) throws Exception {
        for (boolean isValkey : List.of(true, false)) {
            try (RespClient client = connect(isValkey, 0)) {
                run(client, (give.startsWith("X") ? "DEL q; XGROUP CREATE q g 0 MKSTREAM; " : "DEL q; ") + give);
            }
            Turns turns = new Turns();
            inParallel(CLIENTS, index -> {
                try (RespClient client = connect(isValkey, index)) {
                    run(client, take);
                    while (turns.record(index)) {
                        run(client, give + "; " + take);
                    }
                    run(client, give);
                }
            });
            turns.check();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void javaClientsTakeTurns(boolean isQueue) throws Exception {
        Turns turns = new Turns();
        Duration wait = Duration.ofSeconds(30);
        inParallel(CLIENTS, index -> {
            try (MurmurClient client =
                    MurmurClient.builder().seed(cluster.address(index % 3)).build()) {
                Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
                boolean isRunning = true;
                for (boolean hasToken = index == 0; isRunning || hasToken; hasToken = !hasToken) {
                    QueueView<String> queue = cache.queueView("queue", Codec.string());
                    ListView<String> list = cache.listView("list", Codec.string());
                    if (hasToken && isQueue) {
                        queue.send("token");
                    } else if (hasToken) {
                        list.addLast("token");
                    } else {
                        assertThat(
                                        isQueue
                                                ? queue.acknowledge(
                                                        queue.receive(1, wait).getFirst())
                                                : list.pollFirst(wait).isPresent())
                                .isTrue();
                        isRunning = turns.record(index);
                    }
                }
            }
        });
        turns.check();
    }

    /** Counts the turns that each client waits through, from the time when all have started. */
    private static final class Turns {
        private final Map<Integer, Integer> lastTurns = new HashMap<>();
        private int turn;
        private int longestWait;

        /** Returns whether the client should take another turn. */
        synchronized boolean record(int client) {
            turn += lastTurns.size() == CLIENTS ? 1 : 0;
            longestWait = Math.max(longestWait, turn - lastTurns.getOrDefault(client, 0) - 1);
            lastTurns.put(client, turn);
            return turn < TURNS;
        }

        synchronized void check() {
            assertThat(longestWait).isLessThanOrEqualTo(MAX_WAITED_TURNS);
        }
    }

    /** Where Redis and Valkey differ, either result is right. */
    @ParameterizedTest
    @ValueSource(strings = {"KA", ""})
    void writesThatKeepTheValueAreReportedAsInRedis(String flags) throws Exception {
        List<String> cases = new ArrayList<>();
        String setup = "";
        for (String line : Files.readAllLines(Path.of("src/test/resources/unchanged-writes.txt"))) {
            if (line.startsWith(" ")) {
                for (String write : line.strip().split(" \\| ", -1)) {
                    // Without events, a transaction shares decoded collections between its commands.
                    boolean isWrapped = flags.isEmpty() && !write.startsWith("MULTI");
                    cases.add(setup + " -> " + (isWrapped ? "MULTI; " + write + "; EXEC" : write));
                }
            } else {
                setup = line;
            }
        }
        List<String> ofValkey = effects(valkey.port(), valkey.port(), flags, cases);
        List<String> ofRedis = effects(redis.port(), redis.port(), flags, cases);
        List<String> actual = effects(cluster.respPort(0), cluster.respPort(1), flags, cases);
        List<String> differences = new ArrayList<>();
        for (int i = 0; i < cases.size(); i++) {
            if (!actual.get(i).equals(ofValkey.get(i)) && !actual.get(i).equals(ofRedis.get(i))) {
                differences.add("%n%s: %s; Valkey %s; Redis %s"
                        .formatted(cases.get(i), actual.get(i), ofValkey.get(i), ofRedis.get(i)));
            }
        }
        assertThat(differences).isEmpty();
    }

    /** Runs each case on a key of its own, and describes what a client at another node notices of its write. */
    private static List<String> effects(int writerPort, int observerPort, String flags, List<String> cases)
            throws IOException {
        try (RespClient writer = new RespClient(writerPort);
                RespClient watcher = new RespClient(observerPort);
                RespClient tracker = new RespClient(observerPort);
                RespClient subscriber = new RespClient(writerPort)) {
            writer.call("CONFIG", "SET", "notify-keyspace-events", flags);
            tracker.run("HELLO 3");
            tracker.run("CLIENT TRACKING ON");
            List<String> effects = new ArrayList<>();
            for (String line : cases) {
                // The marker shares the key's shard, whose changes are reported in order.
                String key = "{case}" + flags + effects.size();
                String marker = key + "marker";
                String[] steps =
                        line.replace("@", key).replace("~", "x".repeat(9000)).split(" -> ", -1);
                run(writer, steps[0]);
                subscriber.run("PSUBSCRIBE __keyspace@0__:" + key);
                watcher.run("WATCH " + key);
                tracker.send("EXISTS", key, marker);
                receiveUntil(tracker, reply -> !reply.startsWith(">"));

                boolean hasFailed = run(writer, steps[1]) instanceof RespClient.Failure;
                boolean isAborted = run(watcher, "MULTI; EXEC") == null;
                run(writer, "SET " + marker + " 1; PUBLISH __keyspace@0__:" + key + " end");
                boolean isInvalidated =
                        receiveUntil(tracker, reply -> reply.contains(marker)).contains(key + '"');
                String events = receiveUntil(subscriber, reply -> reply.contains("\"end\""))
                        .replaceAll("\"(pmessage|__key.*?)\", ", "");
                effects.add((hasFailed ? "fails " : "")
                        + (isAborted ? "aborts " : "")
                        + (isInvalidated ? "invalidates " : "")
                        + events);
            }
            writer.call("CONFIG", "SET", "notify-keyspace-events", "");
            return effects;
        }
    }

    private static String receiveUntil(RespClient client, Predicate<String> isLast) throws IOException {
        String reply = client.receive();
        return isLast.test(reply) ? reply : reply + receiveUntil(client, isLast);
    }

    /** Pipelines commands that semicolons separate, and returns the last reply. */
    private static @Nullable Object run(RespClient client, String commands) throws IOException {
        return client.pipeline(Stream.of(commands.split("; ", -1))
                        .map(command -> List.of(command.replace("''", "").split(" ", -1)))
                        .toList())
                .getLast();
    }

    private interface Client {
        void run(int index) throws Exception;
    }

    private static void inParallel(int count, Client client) throws Exception {
        try (ExecutorService threads = Executors.newFixedThreadPool(count)) {
            List<Callable<Integer>> tasks = IntStream.range(0, count)
                    .<Callable<Integer>>mapToObj(index -> () -> {
                        client.run(index);
                        return index;
                    })
                    .toList();
            for (Future<Integer> task : threads.invokeAll(tasks)) {
                task.get();
            }
        }
    }
}

package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.NodeProcesses;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Clears databases under load, on three nodes with default settings and on Valkey. */
@Tag("redis")
@Timeout(120)
class AtomicClearTest {

    private static final int CLEARS = 6;
    private static final int STEPS_BETWEEN_CLEARS = 5;

    private static NodeProcesses murmur;
    private static RedisDeployment valkey;

    enum Server {
        MURMUR,
        VALKEY;

        RespClient connect(int client) throws IOException {
            return new RespClient(this == MURMUR ? murmur.respPort(client % 3) : valkey.master());
        }
    }

    private interface Step {
        void run(RespClient client) throws IOException;
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        valkey = RedisDeployment.of(RedisRelease.VALKEY_9_1, folder.resolve("valkey"))
                .standalone();
        murmur = NodeProcesses.builder(folder.resolve("murmur"), 3)
                .defaultShards()
                .start();
    }

    @AfterAll
    static void stop() {
        valkey.close();
        murmur.close();
    }

    @ParameterizedTest
    @EnumSource
    void flushResetsEachCounterOnce(Server server) throws Exception {
        assertResetsOnce(server, flush("FLUSHDB"));
    }

    @Test
    void javaClientResetsEachCounterOnce() throws Exception {
        try (MurmurClient client = murmur.client()) {
            assertResetsOnce(
                    Server.MURMUR,
                    ignored -> client.cache("default", Codec.string(), Codec.string())
                            .clear());
        }
    }

    @ParameterizedTest
    @EnumSource
    void countersOfOneTransactionStayEqual(Server server) throws Exception {
        Step reader = client -> assertThat(
                        new HashSet<>((List<?>) Objects.requireNonNull(client.call("MGET", "a", "b", "c"))))
                .hasSize(1);
        clearDuring(
                server,
                flush("FLUSHDB"),
                List.of(together("INCR a", "INCR b", "INCR c"), together("INCR d", "INCR e"), reader));
    }

    @ParameterizedTest
    @EnumSource
    void flushAllClearsAllDatabasesAtOnce(Server server) throws Exception {
        clearDuring(server, flush("FLUSHALL"), List.of(together("SELECT 0", "INCR x", "SELECT 1", "INCR x")));
    }

    @ParameterizedTest
    @EnumSource
    void scriptsAndFunctionsSurviveOnEveryNode(Server server) throws Exception {
        try (RespClient first = server.connect(0);
                RespClient second = server.connect(1);
                RespClient third = server.connect(2)) {
            String sha1 = first.execute("SCRIPT", "LOAD", "return 7").replace("\"", "");
            first.execute("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 8 end)");

            flush("FLUSHDB").run(first);
            assertThat(second.run("EVALSHA " + sha1 + " 0")).isEqualTo("7");
            flush("FLUSHALL").run(first);
            assertThat(third.run("EVALSHA " + sha1 + " 0")).isEqualTo("7");
            assertThat(third.run("FCALL f 0")).isEqualTo("8");

            String unused = first.execute("SCRIPT", "LOAD", "return 9").replace("\"", "");
            flush("SCRIPT FLUSH").run(second);
            assertThat(third.run("EVALSHA " + unused + " 0")).contains("NOSCRIPT");
        }
    }

    private static void assertResetsOnce(Server server, Step clear) throws Exception {
        Map<String, Integer> starts = new ConcurrentHashMap<>();
        List<Step> counters = Stream.generate(() -> UUID.randomUUID().toString())
                .limit(6)
                .<Step>map(key -> client ->
                        starts.merge(key, Long.parseLong(client.run("INCR " + key)) == 1 ? 1 : 0, Integer::sum))
                .toList();
        clearDuring(server, clear, counters);

        assertThat(starts.values()).containsOnly(1 + CLEARS);
    }

    private static Step flush(String command) {
        return client -> assertThat(client.run(command)).isEqualTo("OK");
    }

    /** Returns a transaction whose numeric replies must be equal. */
    private static Step together(String... commands) {
        return client -> {
            client.run("MULTI");
            for (String command : commands) {
                client.run(command);
            }
            List<?> replies = (List<?>) Objects.requireNonNull(client.call("EXEC"));
            assertThat(replies.stream().filter(Long.class::isInstance).distinct())
                    .hasSize(1);
        };
    }

    /** Repeats each step on its own connection. All of them make progress before and after each clear. */
    private static void clearDuring(Server server, Step clear, List<Step> steps) throws Exception {
        AtomicBoolean isDone = new AtomicBoolean();
        IdentityHashMap<Future<?>, AtomicInteger> progress = new IdentityHashMap<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            try {
                for (Step step : steps) {
                    RespClient client = server.connect(progress.size());
                    AtomicInteger count = new AtomicInteger();
                    Future<?> worker = threads.submit(() -> {
                        try (client) {
                            for (; !isDone.get(); count.incrementAndGet()) {
                                step.run(client);
                            }
                        }
                        return null;
                    });
                    progress.put(worker, count);
                }
                awaitProgress(progress);
                for (int round = 0; round < CLEARS; round++) {
                    try (RespClient client = server.connect(round)) {
                        clear.run(client);
                    }
                    awaitProgress(progress);
                }
            } finally {
                isDone.set(true);
            }
            for (Future<?> worker : progress.keySet()) {
                worker.get();
            }
        }
    }

    private static void awaitProgress(IdentityHashMap<Future<?>, AtomicInteger> progress) {
        progress.values().forEach(count -> count.set(0));
        progress.forEach((worker, count) -> Await.until(
                "a client makes progress",
                Duration.ofSeconds(30),
                () -> worker.isDone() || count.get() >= STEPS_BETWEEN_CLEARS));
    }
}

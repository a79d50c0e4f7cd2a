package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that concurrent commits publish their messages and events in commit order, on three nodes and on Valkey. */
@Tag("redis")
@Timeout(120)
class MessageSequenceTest {
    private static final int NODES = 3;
    private static final int CLIENTS = 6;
    private static final int ROUNDS = 40;

    private static LocalCluster cluster;
    private static OriginalRedis valkey;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        valkey = OriginalRedis.start(RedisRelease.VALKEY_9_1.server(), folder);
        cluster = NodeProcesses.builder(folder.resolve("murmur"), NODES).build();
        cluster.startEmpty();
        // On a busy machine, loading Lua can stall a node for longer than a message waits.
        for (int node = 0; node < NODES; node++) {
            try (RespClient client = connect(false, node)) {
                for (int key = 0; key < 8; key++) {
                    client.call("EVAL", "redis.call('PUBLISH', 'c', redis.call('INCR', KEYS[1]))", "1", "warm" + key);
                }
            }
        }
    }

    @AfterAll
    static void stop() {
        valkey.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionsPublishInCommitOrder(boolean isValkey) throws Exception {
        Map<Long, String> committed = new ConcurrentSkipListMap<>();
        List<List<String>> received = receive(isValkey, "", "state", (client, index, round) -> {
            String value = index + "-" + round;
            List<?> replies = client.pipeline(List.of(
                    List.of("MULTI"),
                    List.of("SET", "state", value),
                    List.of("INCR", "count"),
                    List.of("PUBLISH", "state", value),
                    List.of("EXEC")));
            committed.put((Long) ((List<?>) replies.getLast()).get(1), value);
        });
        assertThat(received).containsOnly(List.copyOf(committed.values()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pipelinedScriptsPublishInCommitOrderAcrossSilentWrites(boolean isValkey) throws Exception {
        List<String> script = List.of("EVAL", "redis.call('PUBLISH', 'n', redis.call('INCR', KEYS[1]))", "1", "n");
        List<List<String>> received = receive(
                isValkey,
                "",
                "n",
                (client, index, round) -> client.pipeline(
                        index % 2 == 0
                                ? List.of(script, List.of("SET", "other", "1"), script, script)
                                : List.of(List.of("MSET", "x", "1", "y", "1"), List.of("INCR", "n"))));
        for (List<String> messages : received) {
            assertThat(messages.stream().map(Integer::valueOf))
                    .hasSize(CLIENTS / 2 * ROUNDS * 3)
                    .isSorted();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eventsOfSetAndDeleteAgreeWithTheKey(boolean isValkey) throws Exception {
        List<String> commands = List.of("SET k v", "DEL k", "MSET k v", "DEL k absent", "MSET k v other v", "GETDEL k");
        assertEventsAgree(
                isValkey,
                "k",
                (client, index, round) -> client.call(
                        commands.get((index + round) % commands.size()).split(" ")));
    }

    @Test
    void eventsOfJavaWritesAgreeWithTheKey() throws Exception {
        try (MurmurClient java = MurmurClient.builder().seed(cluster.address(0)).build()) {
            Cache<String, String> cache = java.cache("default", Codec.string(), Codec.string());
            List<Runnable> writes = List.of(
                    () -> cache.put("j", "v"),
                    () -> cache.putAll(Map.of("j", "v", "other", "v")),
                    () -> cache.getAndPut("j", "v"),
                    () -> java.transaction(tx -> {
                        tx.get(cache, "j");
                        tx.put(cache, "j", "v");
                    }));
            assertEventsAgree(false, "j", (client, index, round) -> {
                if (index < NODES) {
                    client.call("DEL", "j", "absent");
                } else {
                    writes.get(round % writes.size()).run();
                }
            });
            assertEventsAgree(false, "list", (client, index, round) -> {
                if (index < NODES) {
                    client.call("DEL", "list", "absent");
                } else {
                    cache.listView("list", Codec.string()).addLast("v");
                }
            });
        }
    }

    /** Verifies that all nodes deliver the same events, that only an existing key is deleted, and the final state. */
    private static void assertEventsAgree(boolean isValkey, String key, Step step) throws Exception {
        List<List<String>> received = receive(isValkey, "KA", "__keyspace@0__:" + key, step);
        List<String> events = received.getFirst();
        assertThat(received).containsOnly(events);
        assertThat(events).doesNotContainSequence("del", "del");
        try (RespClient client = connect(isValkey, 0)) {
            assertThat(client.call("EXISTS", key)).isEqualTo(events.getLast().equals("del") ? 0L : 1L);
        }
    }

    private interface Step {
        void run(RespClient client, int index, int round) throws IOException;
    }

    /** Runs concurrent clients, and returns the messages of a channel as each node has delivered them. */
    private static List<List<String>> receive(boolean isValkey, String events, String channel, Step step)
            throws Exception {
        try (Closer closer = Closer.create();
                ExecutorService threads = Executors.newCachedThreadPool()) {
            List<RespClient> subscribers = new ArrayList<>();
            for (int node = 0; node < NODES; node++) {
                subscribers.add(connect(isValkey, node));
                closer.register(subscribers.getLast()::close);
                subscribers.getLast().call("CONFIG", "SET", "notify-keyspace-events", events);
                subscribers.getLast().call("SUBSCRIBE", channel);
            }
            CyclicBarrier barrier = new CyclicBarrier(CLIENTS);
            List<Callable<Boolean>> clients = IntStream.range(0, CLIENTS)
                    .<Callable<Boolean>>mapToObj(index -> () -> {
                        try (RespClient client = connect(isValkey, index)) {
                            for (int round = 0; round < ROUNDS; round++) {
                                step.run(client, index, round);
                                barrier.await(30, TimeUnit.SECONDS);
                            }
                            client.call("PUBLISH", channel, "end");
                            return true;
                        }
                    })
                    .toList();
            for (Future<Boolean> client : threads.invokeAll(clients)) {
                client.get();
            }
            List<List<String>> received = new ArrayList<>();
            for (RespClient subscriber : subscribers) {
                received.add(receiveUntilEnd(subscriber));
            }
            return received;
        }
    }

    /** A client's last message follows all that its node has published before. */
    private static List<String> receiveUntilEnd(RespClient subscriber) throws IOException {
        List<String> messages = new ArrayList<>();
        for (int ended = 0; ended < CLIENTS; ) {
            subscriber.receiveArrayHeader();
            subscriber.receive();
            subscriber.receive();
            String message = subscriber.receive().replace("\"", "");
            if (message.equals("end")) {
                ended++;
            } else {
                messages.add(message);
            }
        }
        return messages;
    }

    private static RespClient connect(boolean isValkey, int client) throws IOException {
        return new RespClient(isValkey ? valkey.port() : cluster.respPort(client % NODES));
    }
}

package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.murmur.fixtures.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Contract tests that every Redis client library must pass. Each test uses its own keys. */
@Tag("redis")
@ExtendWith(SharedServers.class)
abstract class ClientContract {

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(30);
    private static final int CONNECTIONS = 8;
    private static final int INCREMENTS = 50;
    private static final int KEYS = 300;

    final Servers servers;

    /** The unique key prefix of this test. */
    final String prefix = UUID.randomUUID() + ":";

    ClientContract(Servers servers) {
        this.servers = servers;
    }

    /** Creates a client with the given server as its seed. */
    abstract RedisClientAdapter connect(Endpoint server);

    /** Returns whether the library raises this error whenever a server dies, regardless of the remaining servers. */
    boolean isUnavoidableClientError(Throwable error) {
        return false;
    }

    /** Returns a server's error message as the library reports it. */
    String asReported(String serverError) {
        return serverError;
    }

    /** Returns whether the client routes commands by slot. */
    boolean isClusterClient() {
        return true;
    }

    /** Returns the servers that the client can use as seeds. */
    List<Endpoint> endpoints() {
        return servers.endpoints();
    }

    private RedisClientAdapter connect() {
        return connect(endpoints().get(0));
    }

    @Test
    void readsBackWrittenValues() {
        try (RedisClientAdapter client = connect()) {
            String key = prefix + "string";
            assertThat(client.get(key)).isNull();
            client.set(key, "one");
            assertThat(client.get(key)).isEqualTo("one");
            assertThat(client.getAndSet(key, "")).isEqualTo("one");
            assertThat(client.get(key)).isEmpty();
            assertThat(client.append(key, "\u00e9\r\n")).isEqualTo(4);
            assertThat(client.get(key)).isEqualTo("\u00e9\r\n");
            String large = "x".repeat(300_000);
            client.set(key, large);
            assertThat(client.get(key)).isEqualTo(large);
            assertThat(client.delete(key)).isEqualTo(1);
            assertThat(client.delete(key)).isZero();
            assertThat(client.get(key)).isNull();
        }
    }

    @Test
    void supportsConditionalSet() {
        try (RedisClientAdapter client = connect()) {
            String key = prefix + "conditional";
            assertThat(client.setIfPresent(key, "x")).isFalse();
            assertThat(client.get(key)).isNull();
            assertThat(client.setIfAbsent(key, "a")).isTrue();
            assertThat(client.setIfAbsent(key, "b")).isFalse();
            assertThat(client.setIfPresent(key, "c")).isTrue();
            assertThat(client.get(key)).isEqualTo("c");
        }
    }

    @Test
    void expiresKeysAfterTtl() {
        try (RedisClientAdapter client = connect()) {
            String key = prefix + "mortal";
            client.set(key, "v", Duration.ofSeconds(100));
            assertThat(client.get(key)).isEqualTo("v");
            assertThat(client.ttlMillis(key)).isBetween(90_000L, 100_000L);
            long start = System.nanoTime();
            client.set(key, "v", Duration.ofMillis(700));
            long ttl = client.ttlMillis(key);
            // On a busy machine the key may already have expired (-2), but it must never lack a TTL (-1).
            assertThat(ttl)
                    .isBetween(600 - Duration.ofNanos(System.nanoTime() - start).toMillis(), 700L)
                    .isNotEqualTo(-1L);
            Await.until("the value has expired", WAIT_TIMEOUT, () -> client.get(key) == null);
            assertThat(client.ttlMillis(key)).isEqualTo(-2);
            client.set(key, "w");
            assertThat(client.ttlMillis(key)).isEqualTo(-1);
            assertThat(client.expire(key, Duration.ofSeconds(100))).isTrue();
            assertThat(client.ttlMillis(key)).isBetween(90_000L, 100_000L);
            assertThat(client.persist(key)).isTrue();
            assertThat(client.persist(key)).isFalse();
            assertThat(client.ttlMillis(key)).isEqualTo(-1);
            assertThat(client.expire(prefix + "nobody", Duration.ofSeconds(1))).isFalse();
        }
    }

    @Test
    void concurrentIncrementsAreNotLost() {
        String key = prefix + "sum";
        List<CompletableFuture<Set<Long>>> results = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS)) {
            for (int connection = 0; connection < CONNECTIONS; connection++) {
                Endpoint server = endpoints().get(connection % endpoints().size());
                results.add(CompletableFuture.supplyAsync(() -> increments(server, key), threads));
            }
        }
        Set<Long> seen = new TreeSet<>();
        results.forEach(result -> seen.addAll(result.join()));
        // Every increment must return a distinct value, without gaps.
        assertThat(seen).hasSize(CONNECTIONS * INCREMENTS).endsWith((long) CONNECTIONS * INCREMENTS);
        try (RedisClientAdapter client = connect()) {
            assertThat(client.get(key)).isEqualTo(String.valueOf(CONNECTIONS * INCREMENTS));
        }
    }

    private Set<Long> increments(Endpoint server, String key) {
        Set<Long> replies = new TreeSet<>();
        try (RedisClientAdapter client = connect(server)) {
            for (int i = 0; i < INCREMENTS; i++) {
                replies.add(client.increment(key));
            }
        }
        return replies;
    }

    @Test
    void supportsMultiKeyCommandsAcrossSlots() {
        try (RedisClientAdapter client = connect()) {
            Map<String, String> values = new LinkedHashMap<>();
            for (int i = 0; i < KEYS; i++) {
                values.put(prefix + i, "value " + i);
            }
            client.setAll(values);
            List<String> keys = new ArrayList<>(values.keySet());
            keys.add(7, prefix + "nobody");
            List<@Nullable String> expected = new ArrayList<>(values.values());
            expected.add(7, null);
            assertThat(client.getAll(keys)).isEqualTo(expected);
            assertThat(client.scan(prefix + "*")).containsExactlyInAnyOrderElementsOf(values.keySet());
            assertThat(client.delete(keys.toArray(new String[0]))).isEqualTo(KEYS);
            assertThat(client.scan(prefix + "*")).isEmpty();
        }
    }

    @Test
    void seesEachKeyOnce() {
        try (RedisClientAdapter client = connect()) {
            assertSeesEachKeyOnce(client);
        }
    }

    private void assertSeesEachKeyOnce(RedisClientAdapter client) {
        client.flushAll();
        List<String> keys = IntStream.range(0, 30).mapToObj(i -> prefix + i).toList();
        keys.forEach(key -> client.set(key, "v"));

        assertThat(client.size()).isEqualTo(keys.size());
        assertThat(client.keys("*")).containsExactlyInAnyOrderElementsOf(keys);
        assertThat(client.scan("*")).containsExactlyInAnyOrderElementsOf(keys);
    }

    @Test
    void onlyClusterClientSpreadsCommandsOverServers() {
        try (RedisClientAdapter client = connect()) {
            List<String> before =
                    endpoints().stream().map(Servers::statisticsOfGet).toList();
            for (int i = 0; i < 100; i++) {
                client.get(prefix + i);
            }
            assertThat(IntStream.range(0, before.size())
                            .filter(server -> !Servers.statisticsOfGet(
                                            endpoints().get(server))
                                    .equals(before.get(server))))
                    .hasSize(isClusterClient() ? 3 : 1);
        }
    }

    @Test
    void errorMessagesMatchRedis() {
        try (RedisClientAdapter client = connect()) {
            String key = prefix + "word";
            client.set(key, "abc");
            assertThat(errorOf(() -> client.increment(key)))
                    .isEqualTo(asReported("ERR value is not an integer or out of range"));
            client.set(key, String.valueOf(Long.MAX_VALUE));
            assertThat(errorOf(() -> client.increment(key)))
                    .isEqualTo(asReported("ERR increment or decrement would overflow"));
            assertThat(errorOf(() -> client.command("GETRANGE", key)))
                    .isEqualTo(asReported("ERR wrong number of arguments for 'getrange' command"));
            assertThat(errorOf(() -> client.command("NOSUCH", key)))
                    .startsWith(asReported("ERR unknown command 'NOSUCH', with args beginning with: '" + key + "'"));
            // The connection is still usable after the errors.
            assertThat(client.get(key)).isEqualTo(String.valueOf(Long.MAX_VALUE));
        }
    }

    /** Returns the first line of the server's error message, without the client's exception wrappers. */
    private static String errorOf(ThrowingCallable call) {
        Throwable error = catchThrowable(call);
        assertThat(error).isNotNull();
        while (error.getCause() != null) {
            error = error.getCause();
        }
        return String.valueOf(error.getMessage()).lines().findFirst().orElse("").strip();
    }

    @Test
    void usesResp3() {
        try (RedisClientAdapter client = connect()) {
            assertThat(client.clientInfo()).contains(" resp=3");
        }
    }

    @Test
    void slotMapMatchesServers() {
        try (RedisClientAdapter client = connect()) {
            client.set(prefix + "any", "v");
            if (!client.slotOwners().isEmpty()) {
                for (Endpoint server : servers.endpoints()) {
                    assertThat(client.slotOwners()).isEqualTo(Servers.slotOwners(server));
                }
            }
        }
    }

    /** Tagged soak because restarting the cluster is slow. The cluster client tests override it to remove the tag. */
    @Test
    @Tag("soak")
    void acknowledgedWritesSurviveServerKill() throws Exception {
        int victim = servers.victim();
        List<Endpoint> survivors = new ArrayList<>(endpoints());
        survivors.removeAll(servers.endpointsOf(victim));
        try (Writers writers = Writers.start(prefix, survivors, this::connect)) {
            writers.awaitMore();
            servers.kill(victim);
            try {
                // Wait until every writer makes progress again.
                writers.awaitMore();
                for (RedisClientAdapter client : writers.clients()) {
                    Await.until(
                            "the client's slot map matches the surviving servers",
                            WAIT_TIMEOUT,
                            () -> hasCurrentSlotMap(client, victim, survivors.get(0)));
                }
                writers.awaitMore();
                Map<String, String> acknowledged = writers.stop();
                if (!servers.mayFailDuringFailover()) {
                    assertThat(writers.errors()).allMatch(this::isUnavoidableClientError);
                }
                try (RedisClientAdapter another = connect(survivors.get(survivors.size() - 1))) {
                    List<String> keys = List.copyOf(acknowledged.keySet());
                    for (int from = 0; from < keys.size(); from += KEYS) {
                        List<String> batch = keys.subList(from, Math.min(keys.size(), from + KEYS));
                        assertThat(another.getAll(batch))
                                .isEqualTo(batch.stream().map(acknowledged::get).toList());
                    }
                    assertSeesEachKeyOnce(another);
                }
            } finally {
                servers.recreate();
            }
        }
    }

    private boolean hasCurrentSlotMap(RedisClientAdapter client, int victim, Endpoint survivor) {
        List<String> owners = client.slotOwners();
        return owners.isEmpty()
                || (!owners.contains(servers.endpoint(victim).toString())
                        && owners.equals(Servers.slotOwners(survivor)));
    }
}

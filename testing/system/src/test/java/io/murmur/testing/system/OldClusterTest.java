package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.murmur.cli.Main;
import io.murmur.client.Cache;
import io.murmur.client.CacheDescription;
import io.murmur.client.CacheWriter;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.FencedLock;
import io.murmur.client.LeasedSemaphore;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueView;
import io.murmur.client.WriteBehind;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.FileHashes;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RespClient;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.node.Node;
import io.murmur.spring.serializer.Serializers;
import io.murmur.spring.session.MurmurSessionRepository;
import io.murmur.storage.BackupSsTables;
import io.murmur.storage.file.FileDisk;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/**
 * Starts this build on the data directories of an earlier release, whose three nodes were killed during transactions
 * and with hints pending. See {@link RecordedCluster}.
 */
@Tag("slow")
@Timeout(240)
@ParameterizedClass
@ValueSource(strings = {"0.4.0", "0.5.0"})
class OldClusterTest {

    private static final String TRANSACTIONS = "tx-";

    /** A position among the first records of an SSTable, which follow its index. */
    private static final int FIRST_RECORDS_OFFSET = (1 << 20) + 1_000;

    private final String release;
    private final Path folder;

    OldClusterTest(String release, @TempDir Path folder) {
        this.release = release;
        this.folder = folder;
    }

    @Test
    void keepsEverythingAfterShortDowntime() throws Exception {
        try (RecordedCluster cluster = new RecordedCluster(folder, release, Duration.ofMinutes(1))) {
            cluster.start(RecordedCluster.NODES);
            Await.until(
                    "the hints are delivered",
                    () -> cluster.metric("murmur_hints_delivered_total") > 0
                            && cluster.metric("murmur_hints_held") == 0);
            assertDataSurvivesRestart(cluster);

            try (MurmurClient client = cluster.client()) {
                // With one replica, only hints can have brought the keys of node c.
                for (int i = 0; i < 30; i++) {
                    assertThat(cache(client, "single").get("key-" + i)).contains("value-" + i);
                }
                assertThat(cache(client, "java").get("one-day")).contains("value");
                if (!isFormat7()) {
                    assertThat(cache(client, "java").get("scripted")).contains("1");
                    Ring ring =
                            Objects.requireNonNull(cluster.nodes().getFirst().ringIfFormed());
                    assertThat(ring.caches().get("unleased").hasReadLeases()).isFalse();
                }
                assertThat(client.lock("held").tryLock()).isFalse();
                assertGreaterToken(cluster, client, "released");
                assertThat(client.readWriteLock("shared").writeLock().tryLock()).isFalse();
                assertThat(client.semaphore("semaphore", 3).tryAcquire(2)).isEmpty();
                assertGreaterPermit(cluster, client, 1);
                assertThat(client.rateLimiter("limiter", 1, Duration.ofDays(1)).tryAcquire())
                        .isFalse();
                assertThat(queue(client, "queue").inFlightCount()).isEqualTo(1);
                assertThat(queue(client, "queue").delayedCount()).isEqualTo(1);
                assertThat(receive(client, "queue")).containsExactly("waiting 1");
                assertThat(receive(client, "dead-letters")).containsExactly("dead 1");
                assertFeedResumes(cache(client, "feed").changes("group"));
                assertFeedResumes(cache(client, "feed").changesAfter(cluster.fact("feed.position")));
                assertPendingWrite(client);
                cache(client, "java").invalidateTag("valid");
                assertThat(cache(client, "java").get("tagged")).isEmpty();
            }
        }
    }

    /** The hints are too old to be delivered, so anti-entropy must update node c. */
    @Test
    void keepsDataAndEndsLeasesAfterFiveYears() throws Exception {
        try (RecordedCluster cluster = new RecordedCluster(folder, release, Duration.ofDays(5 * 365))) {
            List<Path> recorded = ssTables();
            cluster.start(RecordedCluster.NODES.reversed());
            if (isFormat7()) {
                eventually(() -> assertThat(recorded)
                        .as("SSTables to rewrite")
                        .isNotEmpty()
                        .noneMatch(Files::exists));
            }
            assertDataSurvivesRestart(cluster);

            try (MurmurClient client = cluster.client()) {
                assertThat(cache(client, "java").get("one-day")).isEmpty();
                assertGreaterToken(cluster, client, "held");
                assertThat(client.readWriteLock("shared").writeLock().tryLock()).isTrue();
                assertGreaterPermit(cluster, client, 3);
                assertThat(receive(client, "queue")).containsExactlyInAnyOrder("in-flight 2", "waiting 1", "delayed 1");
                assertPendingWrite(client);
            }
        }
    }

    /** The voters had accepted a ring with a new cache, but no node had stored the decision. */
    @Test
    void completesJoinAndUndecidedProposal() throws Exception {
        try (RecordedCluster cluster = new RecordedCluster(folder, release + "-joining", Duration.ofMinutes(1))) {
            cluster.start(List.of(RecordedCluster.JOINING_NODE, "b", "a", "c"));

            for (Node node : cluster.nodes()) {
                eventually(() -> {
                    Ring ring = Objects.requireNonNull(node.ringIfFormed());
                    assertThat(ring.transition()).isNull();
                    assertThat(ring.members()).hasSize(4);
                    assertThat(ring.caches()).containsKey("proposed");
                    assertThat(ring.version()).isEqualTo(ClusterVersion.RELEASED.oldest());
                });
            }
            for (Node node : cluster.nodes()) {
                try (RespClient redis = new RespClient(node.respPort())) {
                    redis.call("MURMUR", "LEVEL", "READ", "one");
                    for (int i = 0; i < 2000; i++) {
                        assertThat(redis.call("GET", "key-" + i)).isEqualTo("%0500d".formatted(i));
                    }
                }
            }
        }
    }

    @Test
    void detectsDamagedSsTableWhetherOpenOrNot() throws Exception {
        new RecordedCluster(folder, release, Duration.ZERO).close();
        try (FileDisk disk = FileDisk.open(folder.resolve("a"));
                BackupSsTables tables = BackupSsTables.open(disk, (number, key) -> true)) {
            tables.forEach(entry -> {});
            Path damaged = ssTables().getFirst();
            byte[] bytes = Files.readAllBytes(damaged);
            bytes[FIRST_RECORDS_OFFSET] ^= 1;
            Files.write(damaged, bytes);

            assertThatThrownBy(() -> tables.forEach(entry -> {})).hasStackTraceContaining("wrong checksum");
            assertThatThrownBy(() -> BackupSsTables.open(disk, (number, key) -> true))
                    .hasMessageContaining(damaged.getFileName() + " is damaged");
        }
    }

    private boolean isFormat7() {
        return release.equals("0.4.0");
    }

    private List<Path> ssTables() throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(".mapdb"))
                    .sorted()
                    .toList();
        }
    }

    /** A node that refuses to start must leave its directory usable for the earlier release. */
    @Test
    void keepsClusterWideSettings() throws Exception {
        try (RecordedCluster cluster = new RecordedCluster(folder, release, Duration.ZERO)) {
            Map<Path, Integer> before = FileHashes.of(folder.resolve("a"));

            Map.of("partitions", "16", "hint-window", "30m", "max-clock-drift", "2s", "resp.cache-by-prefix", "false")
                    .forEach((setting, value) -> assertThatThrownBy(() -> cluster.startWith("a", setting, value))
                            .hasMessageContainingAll(setting, value));

            assertThat(FileHashes.of(folder.resolve("a"))).isEqualTo(before);
        }
    }

    private static void assertDataSurvivesRestart(RecordedCluster cluster) throws Exception {
        // Reads at ONE repair no replica, so they come first.
        eventually(() -> assertOnEachReplica(cluster, cluster.keys(), TRANSACTIONS));
        assertData(cluster);
        assertThat(cluster.metric("murmur_transaction_recoveries_total")).isPositive();
        Map<String, String> keys =
                KeyspaceSnapshot.of(cluster.nodes().getFirst().respPort()).describeAll();

        cluster.stop();
        cluster.start(RecordedCluster.NODES);

        assertData(cluster);
        eventually(() -> assertOnEachReplica(cluster, keys, "no key has this prefix"));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofSeconds(60)).pollInSameThread().untilAsserted(assertion);
    }

    /** Compares all Redis keys at the level ONE, at which each node reads its own replica. */
    private static void assertOnEachReplica(RecordedCluster cluster, Map<String, String> keys, String ignoredPrefix)
            throws IOException {
        for (Node node : cluster.nodes()) {
            try (RespClient redis = new RespClient(node.respPort())) {
                redis.call("MURMUR", "LEVEL", "READ", "one");
                assertThat(KeyspaceSnapshot.of(redis).without(ignoredPrefix).describeAll())
                        .as("the keys of node %s", node.configuration().name())
                        .containsExactlyInAnyOrderEntriesOf(keys);
            }
        }
    }

    private static void assertData(RecordedCluster cluster) throws IOException {
        for (Node node : cluster.nodes()) {
            try (RespClient redis = new RespClient(node.respPort())) {
                assertTransactionsAreAtomic(cluster, redis);
                assertThat(redis.call("DBSIZE")).isEqualTo((long) ((List<?>) redis.call("KEYS", "*")).size());
                assertScripts(cluster, redis);
                assertUsers(redis);
            }
            assertCacheSettings(node);
        }
        try (MurmurClient client = cluster.client()) {
            assertJavaEntries(client);
            assertSession(cluster, client, "json");
            assertSession(cluster, client, "java");
        }
    }

    private static void assertTransactionsAreAtomic(RecordedCluster cluster, RespClient redis) throws IOException {
        List<String> clients = cluster.facts().keySet().stream()
                .filter(name -> name.startsWith(TRANSACTIONS))
                .toList();
        assertThat(clients).hasSize(48);
        for (String client : clients) {
            int acknowledged = Integer.parseInt(cluster.fact(client));
            int count = Integer.parseInt((String) Objects.requireNonNull(redis.call("GET", client + "-left")));
            assertThat(count).as(client).isBetween(acknowledged, acknowledged + 1);
            assertThat(redis.call("GET", client + "-right")).as(client).isEqualTo(Integer.toString(count));
            assertThat(redis.call("LRANGE", client + "-list", "0", "-1"))
                    .as(client)
                    .isEqualTo(IntStream.rangeClosed(1, count)
                            .mapToObj("%0600d"::formatted)
                            .toList());
        }
    }

    private static void assertScripts(RecordedCluster cluster, RespClient redis) throws IOException {
        for (int round = 0; round < 5; round++) {
            assertThat(redis.call("EVALSHA", cluster.fact("script." + round), "0"))
                    .isEqualTo("script " + round);
            assertThat(redis.call("FCALL", "f" + round, "0")).isEqualTo((long) round);
            assertThat(redis.run("SPEXPIRETIME expiring-set-" + round + " MEMBERS 1 a"))
                    .isEqualTo("[4102444800000]");
        }
    }

    private static void assertUsers(RespClient redis) throws IOException {
        assertThat(redis.run("AUTH alice wrong")).contains("WRONGPASS");
        assertThat(redis.run("AUTH alice alice-password")).isEqualTo("OK");
        assertThat(redis.run("AUTH alice alice-previous")).isEqualTo("OK");
        assertThat(redis.run("AUTH robot the-token-of-the-robot")).isEqualTo("OK");
        assertThat(redis.call("GET", "counter")).isEqualTo("210");
        assertThat(redis.run("INCR counter")).contains("NOPERM");
        assertThat(redis.run("AUTH shop shop-password")).isEqualTo("OK");
        assertThat(redis.call("GET", "string-0")).isEqualTo("value-0");
        assertThat(redis.run("DEL shop-key")).isEqualTo("0");
        assertThat(redis.run("PUBLISH shop-news hello")).isEqualTo("0");
        for (String denied : List.of("DEL string-0", "GET counter", "PUBLISH news hello")) {
            assertThat(redis.run(denied)).as(denied).contains("NOPERM");
        }
    }

    private static void assertCacheSettings(Node node) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        Main.run(writer, writer, "cache", "show", "tuned", "--http=127.0.0.1:" + node.httpPort());
        assertThat(output.toString().replaceAll(" +", " ").lines())
                .contains(
                        "replicas 3",
                        "read level ONE",
                        "write level ALL",
                        "durability interval",
                        "compression none",
                        "time to live 25,000 d",
                        "events gE",
                        "idle seconds 900",
                        "max bytes 64 MiB",
                        "max entries 1000",
                        "eviction volatile-lru");
    }

    private static void assertJavaEntries(MurmurClient client) {
        assertThat(client.listCaches())
                .extracting(CacheDescription::name)
                .contains("default.db3", "java", "feed", "sessions", "written-behind");
        assertThat(client.describeCache("single").orElseThrow().replicas()).isEqualTo(1);
        Cache<String, String> java = cache(client, "java");
        assertThat(java.get("plain", ConsistencyLevel.ALL)).contains("value");
        assertThat(java.get("tagged", ConsistencyLevel.ALL)).contains("value");
        assertThat(java.get("invalidated", ConsistencyLevel.ALL)).isEmpty();
        assertThat(java.loading(key -> Optional.of("loaded")).get("miss")).isEmpty();
        assertThat(java.mapView("map", Codec.string(), Codec.string()).get("field"))
                .contains("value");
        assertThat(cache(client, "tuned").get("uncompressed", ConsistencyLevel.ALL))
                .contains("v".repeat(5000));
        for (String name : List.of("cleared", "cleared-in-log", "dropped")) {
            Iterable<String> keys = cache(client, name).keys();
            assertThat(keys).as(name).containsExactly("after");
            assertThat(cache(client, name).get("before", ConsistencyLevel.ALL)).isEmpty();
            assertThat(cache(client, name).get("after", ConsistencyLevel.ALL)).contains("kept");
        }
    }

    private static void assertSession(RecordedCluster cluster, MurmurClient client, String serializer) {
        MurmurSessionRepository sessions = new MurmurSessionRepository(
                client,
                "sessions",
                Duration.ofMinutes(30),
                new Serializers(OldClusterTest.class.getClassLoader(), List.of(), name -> null).get(serializer),
                () -> "unused");
        Session session = Objects.requireNonNull(sessions.findById("session-" + serializer));
        assertThat(session.<Object>getAttribute("cart")).isEqualTo(List.of("tea", "milk"));
        assertThat(session.<Object>getAttribute("visits")).isEqualTo(7L);
        assertThat(session.getMaxInactiveInterval()).hasDays(36_500);
        assertThat(session.getCreationTime().toEpochMilli()).hasToString(cluster.fact("session." + serializer));
        assertThat(sessions.findByIndexNameAndIndexValue(
                        FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "user-" + serializer))
                .containsOnlyKeys("session-" + serializer);
    }

    private static void assertGreaterToken(RecordedCluster cluster, MurmurClient client, String name) {
        FencedLock lock = client.lock(name);
        assertThat(lock.tryLock()).isTrue();
        assertThat(lock.fencingToken()).isGreaterThan(Long.parseLong(cluster.fact("token." + name)));
        lock.unlock();
    }

    private static void assertGreaterPermit(RecordedCluster cluster, MurmurClient client, int permits) {
        try (LeasedSemaphore.Permit permit =
                client.semaphore("semaphore", 3).tryAcquire(permits).orElseThrow()) {
            assertThat(permit.fencingToken()).isGreaterThan(Long.parseLong(cluster.fact("token.semaphore")));
        }
    }

    /** Returns the body and the delivery count of each visible message. */
    private static List<String> receive(MurmurClient client, String queue) throws InterruptedException {
        return queue(client, queue).receive(10, Duration.ZERO).stream()
                .map(message -> message.body() + " " + message.deliveryCount())
                .toList();
    }

    /** A feed that had lost its position would start with a snapshot, and would not report the deletion. */
    private static void assertFeedResumes(ChangeFeed<String, String> feed) {
        List<String> changes = new ArrayList<>();
        try (feed) {
            Await.until("the feed reports two changes", () -> {
                for (ChangeEvent<String, String> event : feed.poll(Duration.ofMillis(200))) {
                    changes.add(
                            switch (event) {
                                case ChangeEvent.Put<String, String> put -> put.key() + "=" + put.value();
                                case ChangeEvent.Delete<String, String> delete -> "-" + delete.key();
                                default -> event.toString();
                            });
                }
                return changes.stream().distinct().count() >= 2;
            });
        }
        assertThat(changes).containsOnly("after=value", "-deleted");
    }

    private static void assertPendingWrite(MurmurClient client) throws Exception {
        CompletableFuture<String> written = new CompletableFuture<>();
        CacheWriter<String, String> database = new CacheWriter<>() {
            @Override
            public void write(String key, String value) {
                written.complete(key + "=" + value);
            }

            @Override
            public void delete(String key) {
                written.complete("-" + key);
            }
        };
        WriteBehind<String, String> writer =
                cache(client, "written-behind").writeBehind(database, Duration.ofMillis(10), 10);
        try (writer) {
            assertThat(written.get()).isEqualTo("pending=value");
        }
    }

    private static QueueView<String> queue(MurmurClient client, String name) {
        return cache(client, "java").queueView(name, Codec.string(), Duration.ofHours(6));
    }

    private static Cache<String, String> cache(MurmurClient client, String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }
}

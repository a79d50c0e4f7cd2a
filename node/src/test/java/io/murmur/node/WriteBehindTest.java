package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.murmur.client.BatchException;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.CacheWriter;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.WriteBehind;
import io.murmur.client.WriteBehindOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.ConsumerGroupState;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests write-behind against a fake database that can fail. {@code DatabaseOutageTest} uses PostgreSQL and real
 * processes.
 */
@Timeout(120)
class WriteBehindTest {

    private static final Codec<Key> WIRE_KEYS = Codec.of(Key::bytes, bytes -> new Key("rows", bytes));
    private static final WriteBehindOptions OPTIONS =
            WriteBehindOptions.defaults().maxDelay(Duration.ofMillis(50)).batchSize(10);

    private final TestCluster cluster;
    private final MurmurClient client;
    private final Cache<String, Long> cache;
    private final Table table = new Table();

    private static final class Table implements CacheWriter<String, Long> {

        final Map<String, Long> rows = new ConcurrentHashMap<>();
        final List<Integer> batches = new CopyOnWriteArrayList<>();
        volatile boolean isDown;
        volatile Consumer<Long> check = value -> {};

        @Override
        public void writeAll(Map<String, Long> values, Set<String> deleted) throws Exception {
            boolean fails = isDown;
            batches.add(values.size() + deleted.size());
            if (fails) {
                throw new IOException("away");
            }
            values.values().forEach(check);
            CacheWriter.super.writeAll(values, deleted);
        }

        @Override
        public void write(String key, Long value) {
            rows.put(key, value);
        }

        @Override
        public void delete(String key) {
            rows.remove(key);
        }
    }

    WriteBehindTest(@TempDir Path folder) throws Exception {
        cluster = TestCluster.started(folder, "a");
        client = cluster.client();
        client.createCache("rows", CacheOptions.defaults());
        cache = client.cache("rows", Codec.string(), Codec.decimal());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        cluster.close();
    }

    private void awaitRows(Map<String, Long> expected) {
        Await.until("the table is " + expected, () -> table.rows.equals(expected));
    }

    private static Map<String, Long> numbered(int count) {
        return LongStream.range(0, count).boxed().collect(Collectors.toMap(i -> "key-" + i, i -> i));
    }

    @Test
    void nextWorkerWritesBacklogInBatches() {
        Map<String, Long> sameSlotEntries = Maps.uniqueIndex(numbered(100).values(), i -> "{slot}" + i);
        table.isDown = true;
        try (WriteBehind<String, Long> first = cache.writeBehind(table, OPTIONS)) {
            sameSlotEntries.forEach(first::put);
            Await.until("the worker has retried", () -> table.batches.size() > 3);
        }
        table.isDown = false;
        try (WriteBehind<String, Long> second = cache.writeBehind(table, OPTIONS)) {
            awaitRows(sameSlotEntries);
            Await.until("none is set aside", () -> second.failedWrites().isEmpty());
        }
        assertThat(Collections.max(table.batches)).isEqualTo(10);
    }

    @Test
    void noClearDropsUnwrittenValues() throws IOException {
        table.isDown = true;
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS)) {
            rows.put("a", 1L);
            Await.until("the worker has tried", () -> !table.batches.isEmpty());
        }

        assertThatThrownBy(cache::clear).hasMessageContaining("has write-behind");
        assertThatThrownBy(() -> cache.eval("redis.call('FLUSHDB')", List.of(), List.of()))
                .hasMessageContaining("has write-behind");
        assertThatThrownBy(() -> cluster.node("a").cacheAdmin().clear("rows").join())
                .hasMessageContaining("has write-behind");
        try (RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(redis.run("MURMUR CACHE rows")).isEqualTo("OK");
            assertThat(redis.run("FLUSHDB")).contains("has write-behind");
        }
        assertThat(cache.get("a")).contains(1L);

        cache.changes("write-behind").deleteGroup();
        cache.clear();
        assertThat(cache.get("a")).isEmpty();
    }

    @Test
    void rejectsCacheWhoseValuesExpireByDefault() {
        client.alterCache("rows", CacheOptions.defaults().ttl(Duration.ofHours(1)));

        assertThatThrownBy(() -> cache.writeBehind(table, OPTIONS)).hasMessageContaining("has a default TTL");
    }

    @Test
    void collectionIsNeitherWrittenNorSetAside() {
        cache.mapView("hash", Codec.string(), Codec.string()).put("field", "value");
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS)) {
            // The worker has finished the batch with the hash before it reads the second row.
            for (int count = 1; count <= 2; count++) {
                numbered(count).forEach(rows::put);
                awaitRows(numbered(count));
            }
            assertThat(rows.failedWrites()).isEmpty();
        }
    }

    @Test
    void onlyExplicitDeleteRemovesRowAndPreventsReload() {
        table.rows.putAll(Map.of("deleted", 1L, "forgotten", 1L, "not loaded", 1L));
        table.isDown = true;
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS)) {
            rows.delete("deleted");
            Await.until("the consumer is running", () -> !table.batches.isEmpty());
            assertThat(cache.loading(key -> Optional.ofNullable(table.rows.get(key)))
                            .get("deleted"))
                    .isEmpty();
            cache.delete("forgotten");
            assertThatThrownBy(() -> cache.loading(key -> {
                                throw new IOException("away");
                            })
                            .get("not loaded"))
                    .hasMessageContaining("away");
            cache.increment("counted", 5);
            table.isDown = false;

            awaitRows(Map.of("forgotten", 1L, "not loaded", 1L, "counted", 5L));
            Await.until("the deletion's marker is gone", () -> !Iterables.contains(cache.keys(), "deleted"));
        }
    }

    @Test
    void mirrorModePropagatesCacheRemovals() {
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS.propagateDeletes())) {
            rows.put("a", 1L);
            awaitRows(Map.of("a", 1L));
            cache.delete("a");
            awaitRows(Map.of());
        }
    }

    @Test
    void mirrorModeLogsMissedRemovalsAfterLongDowntime() {
        ConsumerStateEntry<ConsumerGroupState> entry = ConsumerStateEntry.group("rows", "write-behind");
        ChangePosition longAgo = new ChangePosition(1, 1, 1, ClientReply.Keys.NO_SLOT, null, 0);
        client.cache("rows", WIRE_KEYS, Codec.bytes()).put(entry.key(), entry.encode(ConsumerGroupState.at(longAgo)));
        Logger logger = (Logger) LoggerFactory.getLogger(WriteBehind.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS.propagateDeletes())) {
            rows.put("a", 1L);
            awaitRows(Map.of("a", 1L));
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .extracting(Object::toString)
                .anyMatch(line -> line.matches(".ERROR.*'rows' has missed removals.*hint-window.*"));
    }

    @Test
    void failingEntriesAreSetAsideWithoutBlockingOthers() {
        table.check = value -> {
            if (value < 0) {
                throw new AssertionError("below\nzero");
            }
        };
        cache.putAll(numbered(30));
        client.cache("rows", Codec.string(), Codec.string()).putAll(Map.of("negative", "-1", "word", "many"));
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS)) {
            awaitRows(numbered(30));
            Await.until("both are set aside", () -> rows.failedWrites().size() == 2);
            assertThat(rows.failedWrites())
                    .anyMatch(entry ->
                            entry.key().equals("negative") && entry.lastError().endsWith("below zero"));
            assertThat(Http.getJson(cluster.node("a"), "/caches/rows")
                            .path("setAside")
                            .findValuesAsText("key"))
                    .containsExactlyInAnyOrder("negative", "word");

            table.check = value -> {};
            cache.delete("word");
            rows.retryFailedWrites();
            Await.until("none is set aside", () -> rows.failedWrites().isEmpty());
            assertThat(table.rows).hasSize(31).containsEntry("negative", -1L);
        }
    }

    @Test
    void fullCacheEvictsOnlyPersistedValues() {
        cache.putAll(numbered(200));
        client.alterCache("rows", CacheOptions.defaults().maxEntries(50).eviction(CacheOptions.Eviction.WRITTEN));
        Await.until(
                "the cache is full",
                () -> catchThrowable(() -> cache.putAll(numbered(200))) instanceof BatchException e
                        && e.result().succeeded().isEmpty());

        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS.ttlAfterWrite(Duration.ofHours(1)))) {
            awaitRows(numbered(200));
            Await.until("the cache is within its size limit", () -> Iterables.size(cache.keys()) <= 50);
            assertThat(rows.failedWrites()).isEmpty();
        }
        assertThat(table.batches.stream().mapToInt(size -> size).sum()).isEqualTo(200);
    }

    @Test
    void updatedValueHasNoTtlUntilItIsWritten() throws Exception {
        client.alterCache("rows", CacheOptions.defaults().eviction(CacheOptions.Eviction.WRITTEN));
        List<String> keys = List.of("increment", "replace", "cas", "swap", "merge", "incr", "{t}1", "{t}2", "same");
        keys.forEach(key -> cache.put(key, 1L));
        writeUntilAllHaveTtl(keys);

        try (RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.run("SELECT rows");
            // Setting a size limit must not replace the policy.
            assertThat(redis.run("CONFIG SET maxmemory 1gb")).isEqualTo("OK");
            redis.run("INCR incr");
            redis.execute("EVAL", "redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2])", "2", "{t}1", "{t}2");
        }
        cache.increment("increment", 1);
        cache.replace("replace", 2L);
        cache.compareAndSet("cas", 1L, 2L);
        cache.getAndPut("swap", 2L);
        cache.merge("merge", 1L, Long::sum);
        cache.replace("same", 1L);

        assertThat(keys).filteredOn(this::hasTtl).containsExactly("same");
        writeUntilAllHaveTtl(keys);
        assertThat(table.rows).isEqualTo(Maps.toMap(keys, key -> key.equals("same") ? 1L : 2L));
    }

    private void writeUntilAllHaveTtl(List<String> keys) {
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS.ttlAfterWrite(Duration.ofHours(1)))) {
            Await.until("all values have a TTL", () -> keys.stream().allMatch(this::hasTtl));
            assertThat(rows.failedWrites()).isEmpty();
        }
    }

    private boolean hasTtl(String key) {
        return cache.read(key).expiresAt().isPresent();
    }

    @Test
    void rejectsCacheThatCanEvictUnwrittenValues() {
        assertThatThrownBy(() -> cache.writeBehind(table, OPTIONS.ttlAfterWrite(Duration.ofHours(1))))
                .hasMessageEndingWith("set its eviction to written");

        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS)) {
            client.alterCache("rows", CacheOptions.defaults().maxEntries(50));

            assertThatThrownBy(() -> cache.writeBehind(table, OPTIONS))
                    .hasMessageContaining("set its eviction to written or none");
            Await.until(
                    "writes are rejected",
                    () -> catchThrowable(() -> rows.put("a", 1L)) instanceof InvalidRequestException);
        }
    }

    /** Simulates a member's 30 s session timeout by overwriting the consumer group's entry. */
    @Test
    void overwritesStaleWriteOfExpiredGroupMember() {
        CompletableFuture<Boolean> resume = new CompletableFuture<>();
        table.check = value -> {
            if (value == 1) {
                resume.join();
            }
        };
        ConsumerStateEntry<ConsumerGroupState> entry = ConsumerStateEntry.group("rows", "write-behind");
        Cache<Key, byte[]> stored = client.cache("rows", WIRE_KEYS, Codec.bytes());
        Supplier<ConsumerGroupState> group =
                () -> entry.decode(stored.get(entry.key()).orElse(null));
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, OPTIONS)) {
            rows.put("a", 1L);
            Await.until("the write is in flight", () -> !table.batches.isEmpty());
            stored.getAndPut(entry.key(), entry.encode(ConsumerGroupState.NEW));
            Await.until("the member rejoins", () -> !group.get().members().isEmpty());

            // Simulate another member that writes the next value and then leaves.
            rows.put("a", 2L);
            table.rows.put("a", 2L);
            ConsumerGroupState past = ConsumerGroupState.at(ChangePosition.NOW);
            stored.getAndPut(entry.key(), entry.encode(past));
            Await.until("the member rejoins again", () -> !group.get().members().isEmpty());
            resume.complete(true);

            Await.until("the value is rewritten", () -> table.batches.size() == 2);
            awaitRows(Map.of("a", 2L));
        }
    }
}

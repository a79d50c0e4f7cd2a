package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.murmur.client.BlockingCache;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.CacheWriter;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.WriteBehind;
import io.murmur.client.WriteBehindOptions;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.FollowerEntry;
import io.murmur.protocol.feed.FollowerGroup;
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

/** Write-behind to a map that fails as a database does. With PostgreSQL and killed processes: {@code DatabaseAwayTest}. */
@Timeout(120)
class WriteBehindTest {

    private static final WriteBehindOptions SOON = WriteBehindOptions.of(Duration.ofMillis(50), 10);

    private final TestCluster cluster;
    private final MurmurClient client;
    private final Cache<String, Long> cache;
    private final Table table = new Table();

    private static final class Table implements CacheWriter<String, Long> {

        final Map<String, Long> rows = new ConcurrentHashMap<>();
        final List<Integer> batches = new CopyOnWriteArrayList<>();
        volatile boolean isAway;
        volatile Consumer<Long> check = value -> {};

        @Override
        public void writeAll(Map<String, Long> values, Set<String> deleted) throws Exception {
            boolean fails = isAway;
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
        client.createCache("rows", CacheOptions.DEFAULT).join();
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
    void whatOneCouldNotWriteTheNextWritesInBatches() {
        Map<String, Long> together = Maps.uniqueIndex(numbered(100).values(), i -> "{slot}" + i);
        table.isAway = true;
        try (WriteBehind<String, Long> first = cache.writeBehind(table, SOON)) {
            together.forEach(first::put);
            Await.until("it has tried", () -> table.batches.size() > 3);
        }
        table.isAway = false;
        try (WriteBehind<String, Long> second = cache.writeBehind(table, SOON)) {
            awaitRows(together);
            Await.until("none is set aside", () -> second.setAside().isEmpty());
        }
        assertThat(Collections.max(table.batches)).isEqualTo(10);
    }

    @Test
    void onlyItsOwnDeletionDeletesARowAndThatIsNotLoadedMeanwhile() {
        table.rows.putAll(Map.of("deleted", 1L, "forgotten", 1L, "not loaded", 1L));
        table.isAway = true;
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, SOON)) {
            rows.delete("deleted");
            Await.until("it follows", () -> !table.batches.isEmpty());
            assertThat(cache.loading(key -> Optional.ofNullable(table.rows.get(key)))
                            .get("deleted"))
                    .isEmpty();
            cache.blocking().delete("forgotten");
            assertThatThrownBy(() -> cache.loading(key -> {
                                throw new IOException("away");
                            })
                            .get("not loaded"))
                    .hasMessageContaining("away");
            cache.blocking().increment("counted", 5);
            table.isAway = false;

            awaitRows(Map.of("forgotten", 1L, "not loaded", 1L, "counted", 5L));
            Await.until(
                    "the deletion's marker is gone",
                    () -> !Iterables.contains(cache.blocking().keys(), "deleted"));
        }
    }

    @Test
    void aMirrorLosesWhatTheCacheLoses() {
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, SOON.mirroringRemovals())) {
            rows.put("a", 1L);
            awaitRows(Map.of("a", 1L));
            cache.blocking().delete("a");
            awaitRows(Map.of());
        }
    }

    @Test
    void aMirrorThatWasAwayForTooLongSaysThatItHasMissedRemovals() {
        FollowerEntry<FollowerGroup> entry = FollowerEntry.group("rows", "write-behind");
        ChangePosition longAgo = new ChangePosition(1, 1, 1, ClientReply.Keys.NO_SLOT, null, 0);
        client.cache("rows", Codec.bytes(), Codec.bytes())
                .blocking()
                .put(entry.key().bytes(), entry.encode(FollowerGroup.at(longAgo)));
        Logger logger = (Logger) LoggerFactory.getLogger(WriteBehind.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, SOON.mirroringRemovals())) {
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
    void badEntriesHoldUpOnlyThemselvesUntilTheyAreMendedOrGivenUp() {
        table.check = value -> {
            if (value < 0) {
                throw new AssertionError("below\nzero");
            }
        };
        cache.blocking().putAll(numbered(30));
        client.cache("rows", Codec.string(), Codec.string())
                .blocking()
                .putAll(Map.of("negative", "-1", "word", "many"));
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, SOON)) {
            awaitRows(numbered(30));
            Await.until("both are set aside", () -> rows.setAside().size() == 2);
            assertThat(rows.setAside())
                    .anyMatch(one -> one.key().equals("negative") && one.why().endsWith("below zero"));
            assertThat(Http.page(cluster.node("a"), "/caches/rows")
                            .path("setAside")
                            .findValuesAsText("key"))
                    .containsExactlyInAnyOrder("negative", "word");

            table.check = value -> {};
            cache.blocking().delete("word");
            rows.retrySetAside();
            Await.until("none is set aside", () -> rows.setAside().isEmpty());
            assertThat(table.rows).hasSize(31).containsEntry("negative", -1L);
        }
    }

    @Test
    void aFullCacheEvictsOnlyWhatHasBeenWrittenAndEachValueIsWrittenOnce() {
        cache.blocking().putAll(numbered(200));
        client.changeCache("rows", CacheOptions.DEFAULT.withMaxEntries(50).withEviction(CacheOptions.Eviction.TTL))
                .join();
        Await.until(
                "it is full",
                () -> cache.blocking().putAll(numbered(200)).done().isEmpty());

        try (WriteBehind<String, Long> rows =
                cache.writeBehind(table, SOON.withTimeToLiveOnceWritten(Duration.ofHours(1)))) {
            awaitRows(numbered(200));
            Await.until(
                    "it is within its budget",
                    () -> Iterables.size(cache.blocking().keys()) <= 50);
            assertThat(rows.setAside()).isEmpty();
        }
        assertThat(table.batches.stream().mapToInt(size -> size).sum()).isEqualTo(200);
    }

    @Test
    void aCacheThatMayEvictAnyValueIsRefusedAlsoWhenItBecomesOne() {
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, SOON)) {
            client.changeCache("rows", CacheOptions.DEFAULT.withMaxEntries(50)).join();

            assertThatThrownBy(() -> cache.writeBehind(table, SOON))
                    .hasMessageContaining("set its eviction to ttl or none");
            Await.until(
                    "values are refused",
                    () -> catchThrowable(() -> rows.put("a", 1L)) instanceof MurmurException.BadRequest);
        }
    }

    /** The group's entry is made to say what it says after a member was silent for 30 s. */
    @Test
    void aValueThatAMemberWritesAfterItHasLostItsKeyIsWrittenOver() {
        CompletableFuture<Boolean> goesOn = new CompletableFuture<>();
        table.check = value -> {
            if (value == 1) {
                goesOn.join();
            }
        };
        FollowerEntry<FollowerGroup> entry = FollowerEntry.group("rows", "write-behind");
        BlockingCache<byte[], byte[]> stored =
                client.cache("rows", Codec.bytes(), Codec.bytes()).blocking();
        Supplier<FollowerGroup> group =
                () -> entry.decode(stored.get(entry.key().bytes()).orElse(null));
        try (WriteBehind<String, Long> rows = cache.writeBehind(table, SOON)) {
            rows.put("a", 1L);
            Await.until("it is being written", () -> !table.batches.isEmpty());
            stored.getAndPut(entry.key().bytes(), entry.encode(FollowerGroup.NEW));
            Await.until("the member finds out", () -> !group.get().members().isEmpty());

            // Another member deals with the next value, and leaves.
            rows.put("a", 2L);
            table.rows.put("a", 2L);
            FollowerGroup past = FollowerGroup.at(ChangePosition.NOW);
            stored.getAndPut(entry.key().bytes(), entry.encode(past));
            Await.until(
                    "the member is heard of again", () -> !group.get().members().isEmpty());
            goesOn.complete(true);

            Await.until("it is written once more", () -> table.batches.size() == 2);
            awaitRows(Map.of("a", 2L));
        }
    }
}

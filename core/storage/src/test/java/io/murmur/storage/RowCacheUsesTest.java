package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.Storage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which values eviction treats as used. */
class RowCacheUsesTest {

    private static final NodeId NODE = new NodeId(1, 1);
    private static final long LATEST = -1;
    private static final int KEYS = 5_000;

    private final SeededBench bench = new SeededBench(
            1,
            (disk, threads) -> ReplicaStore.open(
                            TestSettings.tinyWithLargeRowCache(), disk, threads, threads.threads(), (reason, cause) -> {
                                throw new AssertionError(reason, cause);
                            })
                    .shard(0));

    RowCacheUsesTest() throws IOException {}

    private void write(String key, long timestamp, String value) {
        store(
                Key.of("cache", key),
                new Cell.Live(
                        new Version(timestamp, NODE),
                        Cell.NEVER,
                        TypedValue.string(value.getBytes(StandardCharsets.UTF_8))));
    }

    private void read(String key) {
        bench.<Storage.ReadOutcome>execute((storage, callback) -> storage.read(Key.of("cache", key), callback));
    }

    private List<AccessCounters.AccessCount> used(long upToTimestamp) {
        return bench.execute((storage, callback) -> storage.uses().find("cache", upToTimestamp, KEYS, callback));
    }

    @Test
    void countsReadsSinceInsertion() {
        write("read", 10, "value");
        write("unread", 11, "value");
        read("read");
        read("read");

        assertThat(used(LATEST)).containsExactly(new AccessCounters.AccessCount(Key.of("cache", "read"), 2, false));
        assertThat(used(10)).hasSize(1);
        assertThat(used(9)).isEmpty();
    }

    @Test
    void rewritingSameValueResetsUseCount() {
        write("key", 10, "value");
        read("key");

        write("key", 20, "value");

        assertThat(used(LATEST)).isEmpty();
    }

    @Test
    @Tag("soak")
    void findsAllUsedValuesInLargeCache() {
        for (int key = 0; key < KEYS; key++) {
            write("key-" + key, 10 + key, "value");
        }
        read("key-0");
        read("key-" + (KEYS - 1));

        assertThat(used(LATEST)).extracting(entry -> entry.key().toString()).hasSize(2);
    }

    private boolean isOnProbation(String key) {
        return bench.<AccessCounters.AccessCount>execute(
                        (storage, callback) -> callback.accept(storage.uses().of(Key.of("cache", key))))
                .isOnProbation();
    }

    private void store(Key key, Cell cell) {
        bench.<Storage.WriteOutcome>execute(
                (storage, callback) -> storage.write(key, cell, Durability.INTERVAL, callback));
    }

    @Test
    void valueStaysOnProbationUntilRead() {
        write("key", 10, "value");
        assertThat(isOnProbation("key")).isTrue();
        assertThat(isOnProbation("key")).isTrue();

        read("key");
        write("key", 20, "value");

        assertThat(isOnProbation("key")).isFalse();
    }

    @Test
    void renewalThatArrivesAfterItsEvictionIsNotOnProbation() {
        write("key", 10, "value");
        store(RangeTombstone.key("cache", 0, Slots.COUNT - 1), RangeTombstone.evicting(15));

        TypedValue value = TypedValue.string("value".getBytes(StandardCharsets.UTF_8));
        store(Key.of("cache", "key"), new Cell.Live(new Version(20, NODE), Cell.NEVER, value, new Version(10, NODE)));

        assertThat(isOnProbation("key")).isFalse();
    }

    @Test
    void lateRenewalKeepsUseCount() {
        write("key", 10, "value");
        read("key");
        read("key");

        TypedValue value = TypedValue.string("value".getBytes(StandardCharsets.UTF_8));
        store(Key.of("cache", "key"), new Cell.Live(new Version(20, NODE), Cell.NEVER, value, new Version(10, NODE)));

        // The write is the third use.
        assertThat(used(LATEST)).containsExactly(new AccessCounters.AccessCount(Key.of("cache", "key"), 3, true));
    }

    @Test
    void promotesReinsertedValueOnlyWhileGhostExists() {
        for (String key : List.of("soon", "late")) {
            write(key, 10, "value".repeat(20));
            store(Key.of("cache", key), new Cell.Live(new Version(20, NODE), -1, TypedValue.EVICTED));
        }

        write("soon", 40, "value".repeat(20));
        store(RangeTombstone.key("cache", 0, Slots.COUNT - 1), RangeTombstone.evicting(30));
        write("late", 40, "value".repeat(20));

        assertThat(isOnProbation("soon")).isFalse();
        assertThat(isOnProbation("late")).isTrue();
    }
}

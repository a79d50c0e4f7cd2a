package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static io.murmur.storage.StorageContract.tombstone;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests that observer notifications are always consistent with scans. */
class ObserverTest {

    /** Reconstructs the store's content from notifications, for comparison with scans. */
    private static final class Mirror implements CellObserver {
        private final TreeMap<Key, Cell> cells = new TreeMap<>();
        private final Set<Key> unknown = new HashSet<>();
        private int changes;
        private int overwrites;
        private int ranges;

        @Override
        public void changed(Key key, @Nullable CellView previous, Cell now) {
            changes++;
            if (!unknown.contains(key)) {
                assertThat(previous == null ? null : previous.toCell()).isEqualTo(cells.get(key));
            }
            assertThat(now).isNotEqualTo(previous == null ? null : previous.toCell());
            unknown.remove(key);
            cells.put(key, now);
        }

        @Override
        public void overwritten(Key key, Cell written, boolean isRead) {
            overwrites++;
            if (isRead) {
                unknown.remove(key);
                cells.put(key, written);
            } else {
                unknown.add(key);
            }
        }

        @Override
        public void changed(int firstSlot, int lastSlot) {
            ranges++;
            cells.keySet().stream()
                    .filter(key -> key.slot() >= firstSlot && key.slot() <= lastSlot)
                    .forEach(unknown::add);
        }

        void compare(@Nullable Key after, ScanOutcome.CellPage page) {
            TreeMap<Key, Cell> scanned = new TreeMap<>();
            page.entries().forEach(entry -> scanned.put(entry.key(), entry.cell()));
            var notified = after == null ? cells : cells.tailMap(after, false);
            if (page.more()) {
                notified = notified.headMap(scanned.lastKey(), true);
            }
            for (Key key : List.copyOf(notified.keySet())) {
                if (!unknown.contains(key)) {
                    assertThat(scanned.get(key)).isEqualTo(cells.get(key));
                } else if (!scanned.containsKey(key)) {
                    cells.remove(key);
                    unknown.remove(key);
                }
            }
            for (KeyedCell entry : page.entries()) {
                if (unknown.remove(entry.key())) {
                    cells.put(entry.key(), entry.cell());
                }
                assertThat(entry.cell()).isEqualTo(cells.get(entry.key()));
            }
        }
    }

    private final SeededStore bench = new SeededStore(TestSettings.tiny(1, Duration.ofSeconds(1)));

    private int raised;

    ObserverTest() throws IOException {}

    private void scan(Mirror mirror, @Nullable Key after, int limit) {
        bench.threads
                .shard(0)
                .execute(() -> bench.store
                        .shard(0)
                        .scan(
                                0,
                                Slots.COUNT - 1,
                                after,
                                limit,
                                outcome -> mirror.compare(after, (ScanOutcome.CellPage) outcome)));
    }

    @Test
    void notificationsMatchScans() {
        Mirror mirror = new Mirror();
        bench.store.observe(0, mirror);
        Random random = new Random(5);
        for (int call = 0; call < 3_000; call++) {
            int number = random.nextInt(150);
            long writeTime = writeTime(call, random);
            Cell cell = random.nextInt(5) == 0 ? tombstone(writeTime << 16) : live(writeTime << 16, random.nextInt(60));
            bench.startWrite(key(number), cell, random.nextBoolean() ? Durability.FSYNC : Durability.INTERVAL);
            if (random.nextInt(10) == 0) {
                scan(mirror, random.nextBoolean() ? null : key(random.nextInt(150)), 1 + random.nextInt(200));
            }
            if (random.nextInt(20) == 0) {
                List<Object> outcomes = new ArrayList<>();
                bench.threads.shard(0).execute(() -> bench.store.shard(0).read(key(number), outcomes::add));
            }
            if (random.nextInt(300) == 0) {
                long purgeBoundary = writeTime(call, random);
                int slot = random.nextInt(Slots.COUNT);
                bench.threads
                        .shard(0)
                        .execute(() ->
                                bench.store.purgeBoundaries(0).raise(slot / 2, slot, purgeBoundary, () -> raised++));
            }
            for (int step = random.nextInt(30); step > 0; step--) {
                bench.threads.step();
            }
            if (random.nextInt(200) == 0) {
                bench.threads.advance(Duration.ofSeconds(1));
            }
        }
        bench.threads.runUntilIdle();
        scan(mirror, null, 1_000);
        bench.threads.runUntilIdle();

        assertThat(mirror.cells).hasSizeGreaterThan(100);
        assertThat(raised).isGreaterThan(5);
        assertThat(mirror.ranges).isGreaterThan(5);
        assertThat(bench.store.counters().get(StoreCounter.PURGED)).isPositive();
        assertThat(mirror.changes).isGreaterThan(500);
        assertThat(mirror.overwrites).isGreaterThan(50);
        assertThat(bench.store.counters().get(StoreCounter.FLUSHES)).isGreaterThan(10);
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isPositive();
    }

    /** Returns a time that usually grows with the operation number, but is sometimes older. */
    private static int writeTime(int call, Random random) {
        return 1 + (random.nextInt(4) == 0 ? random.nextInt(1 + call) : call);
    }

    @Test
    void reportsPreviousCellWhenKnown() {
        Mirror mirror = new Mirror();
        bench.store.observe(0, mirror);

        bench.write(key(1), live(10, 5));
        bench.write(key(1), live(12, 5));
        bench.write(key(1), live(11, 5));
        bench.write(key(1), live(12, 5));

        assertThat(mirror.changes).isEqualTo(2);
        assertThat(mirror.overwrites).isZero();
    }

    @Test
    void countsBloomSkipOncePerOperation() {
        bench.store.observe(0, new Mirror());
        bench.write(Key.of("default", "{tag}1"), live(10, 5_000));
        bench.write(Key.of("default", "{tag}2"), live(50, 5_000));
        bench.threads.runUntilIdle();
        assertThat(bench.files("tables", ".mapdb")).hasSize(2);
        long skipsBefore = bench.store.counters().get(StoreCounter.BLOOM_SKIPS);

        // The cell is not newer than the SSTables, so their filters are needed for both the observer and the outcome.
        bench.write(Key.of("default", "{tag}3"), live(5, 10));
        assertThat(bench.store.counters().get(StoreCounter.BLOOM_SKIPS) - skipsBefore)
                .isEqualTo(2);

        // The value is too large for the row cache.
        bench.read(Key.of("default", "{tag}1"));
        assertThat(bench.store.counters().get(StoreCounter.BLOOM_SKIPS) - skipsBefore)
                .isEqualTo(2 + 1);
    }
}

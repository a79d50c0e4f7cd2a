package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Durability;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Contract tests for every storage implementation, each of which has a subclass. */
public abstract class StorageContract {

    private static final NodeId NODE = new NodeId(1, 2);

    private @Nullable StorageBench opened;

    /** Opens an empty storage whose limits are so small that a few hundred cells exercise all its components. */
    abstract StorageBench open() throws Exception;

    @BeforeEach
    void openBench() throws Exception {
        opened = open();
    }

    @AfterEach
    void closeBench() throws Exception {
        bench().close();
    }

    private StorageBench bench() {
        if (opened == null) {
            throw new IllegalStateException("not open");
        }
        return opened;
    }

    public static Key key(int number) {
        return Key.of("default", "key-" + number);
    }

    public static Cell live(long timestamp, int length) {
        byte[] value = new byte[length];
        new SplittableRandom(timestamp).nextBytes(value);
        return new Cell.Live(new Version(timestamp, NODE), Cell.NEVER, TypedValue.string(value));
    }

    static Cell tombstone(long timestamp) {
        return new Cell.Tombstone(new Version(timestamp, NODE));
    }

    private Cell write(Key key, Cell cell) {
        WriteOutcome outcome =
                bench().execute((storage, callback) -> storage.write(key, cell, Durability.FSYNC, callback));
        assertThat(outcome).isInstanceOf(WriteOutcome.Stored.class);
        return ((WriteOutcome.Stored) outcome).cell();
    }

    private @Nullable Cell read(Key key) {
        ReadOutcome outcome = bench().execute((storage, callback) -> storage.read(key, found -> {
            storage.prefetch(List.of(key, key(0)));
            // The synchronous fast path must agree with the regular read.
            ReadOutcome.Found atOnce = storage.readFromMemory(key);
            CellView view = storage.peek(key);
            if (view != null && !new ReadOutcome.Found(view.toCell()).equals(found)) {
                atOnce = new ReadOutcome.Found(view.toCell());
            }
            callback.accept(atOnce == null || atOnce.equals(found) ? found : atOnce);
        }));
        assertThat(outcome).isInstanceOf(ReadOutcome.Found.class);
        return ((ReadOutcome.Found) outcome).cell();
    }

    private ScanOutcome.CellPage scan(int firstSlot, int lastSlot, @Nullable Key after, int limit) {
        ScanOutcome outcome =
                bench().execute((storage, callback) -> storage.scan(firstSlot, lastSlot, after, limit, callback));
        assertThat(outcome).isInstanceOf(ScanOutcome.CellPage.class);
        return (ScanOutcome.CellPage) outcome;
    }

    private List<KeyedCell> scanAll(int firstSlot, int lastSlot, int limit) {
        List<KeyedCell> all = new ArrayList<>();
        ScanOutcome.CellPage page = scan(firstSlot, lastSlot, null, limit);
        all.addAll(page.entries());
        while (page.more()) {
            assertThat(page.entries()).hasSizeLessThanOrEqualTo(limit).isNotEmpty();
            page = scan(firstSlot, lastSlot, all.get(all.size() - 1).key(), limit);
            all.addAll(page.entries());
        }
        return all;
    }

    @Test
    void keepsKeysOfDifferentKindsApartAndInOrder() {
        NavigableMap<Key, Cell> written = new TreeMap<>();
        for (int number = 0; number < 60; number++) {
            for (KeyKind kind : KeyKind.values()) {
                Key key = Key.of("default", kind, "{" + number % 3 + "}" + number);
                written.put(key, write(key, live(written.size() + 1, 100)));
            }
        }

        written.forEach((key, cell) -> assertThat(read(key)).isEqualTo(cell));
        assertThat(scanAll(0, Slots.COUNT - 1, 7)).map(KeyedCell::key).containsExactlyElementsOf(written.keySet());
    }

    @Test
    void keepsTheKindOfEachValue() throws Exception {
        List<Cell> cells = new ArrayList<>();
        for (TypedValue.Kind kind : TypedValue.Kind.values()) {
            TypedValue value = new TypedValue(kind, new byte[ExpiredStub.VALUE_BYTES]);
            Cell cell = new Cell.Live(new Version(1, NODE), Cell.NEVER, value);
            write(key(cells.size()), cell);
            assertThat(read(key(cells.size()))).isEqualTo(cell);
            cells.add(cell);
        }
        bench().restart();
        for (int index = 0; index < cells.size(); index++) {
            assertThat(read(key(index))).isEqualTo(cells.get(index));
        }
    }

    @Test
    void keepsUnsettledFlagsAndIgnoresUnsettledDuplicates() throws Exception {
        List<Cell> cells = new ArrayList<>();
        for (int index = 0; index < 20; index++) {
            // Covers packed, unpacked and split values.
            int length = index == 2 ? 70_000 : index == 4 ? 3_000 : 10;
            Cell cell = index % 5 == 0 ? tombstone(index + 1) : live(index + 1, length);
            cells.add(cell.withUnsettled(index % 2 == 0));
            write(key(index), tombstone(0).withUnsettled(index % 2 != 0));
            write(key(index), cells.getLast());
        }
        assertStoredWithFlags(cells);
        bench().restart();
        assertStoredWithFlags(cells);

        bench().restart();
        for (int index = 0; index < cells.size(); index++) {
            write(key(index), cells.get(index).withUnsettled(true));
        }

        assertStoredWithFlags(cells);
        bench().restart();
        assertStoredWithFlags(cells);
    }

    private void assertStoredWithFlags(List<Cell> cells) {
        for (int index = 0; index < cells.size(); index++) {
            Cell cell = cells.get(index);
            assertThat(read(key(index))).isEqualTo(cell).returns(cell.isUnsettled(), Cell::isUnsettled);
        }
    }

    @Test
    void promiseCompletesAfterEarlierWritesAreVisible() {
        CompletableFuture<ReadOutcome> seen = bench().start((storage, callback) -> {
            storage.write(key(1), live(1, 10), Durability.INTERVAL, merged -> {});
            storage.promise(2, kept -> {
                assertThat(kept).isEqualTo(new PromiseOutcome.Recorded());
                storage.read(key(1), callback);
            });
            storage.write(key(1), live(3, 10), Durability.FSYNC, merged -> {});
        });

        assertThat(((ReadOutcome.Found) bench().await(seen)).cell()).isIn(live(1, 10), live(3, 10));
    }

    @Test
    void readSeesAllEarlierWritesOfItsKey() {
        write(key(1), live(1, 10));
        for (long timestamp = 2; timestamp < 40; timestamp += 2) {
            long last = timestamp + 1;
            CompletableFuture<ReadOutcome> seen = bench().start((storage, callback) -> {
                storage.write(key(1), live(last - 1, 10), Durability.FSYNC, merged -> {});
                storage.write(key(2), live(last, 10), Durability.INTERVAL, merged -> {});
                storage.write(key(1), live(last, 10), Durability.INTERVAL, merged -> {});
                assertThat(storage.readFromMemory(key(1))).isNull();
                assertThat(storage.peek(key(1))).isNull();
                storage.prefetch(List.of(key(1), key(2)));
                storage.read(key(1), callback);
            });
            assertThat(bench().await(seen)).isEqualTo(new ReadOutcome.Found(live(last, 10)));
        }
    }

    /** Also covers reads issued from a write's callback, while its batch is still being applied. */
    @Test
    void readBetweenTwoWritesSeesAtLeastTheFirst() {
        CompletableFuture<List<ReadOutcome>> seen = bench().start((storage, callback) -> {
            List<ReadOutcome> found = new ArrayList<>();
            storage.write(key(1), live(1, 10), Durability.FSYNC, first -> {
                storage.write(key(1), live(2, 10), Durability.FSYNC, second -> {});
                storage.read(key(1), found::add);
                storage.write(key(1), live(3, 10), Durability.FSYNC, third -> {
                    storage.read(key(1), last -> {
                        found.add(last);
                        callback.accept(found);
                    });
                });
            });
            storage.read(key(2), found::add);
        });

        List<ReadOutcome> found = bench().await(seen);
        assertThat(found.get(0)).isEqualTo(ReadOutcome.Found.NOTHING);
        assertThat(((ReadOutcome.Found) found.get(1)).cell()).isIn(live(2, 10), live(3, 10));
        assertThat(found.get(2)).isEqualTo(new ReadOutcome.Found(live(3, 10)));
    }

    @Test
    void unwrittenKeyHasNoCell() {
        assertThat(read(key(1))).isNull();
    }

    @Test
    void readsWrittenCell() {
        Cell held = write(key(1), live(10, 100));

        assertThat(held).isEqualTo(live(10, 100));
        assertThat(read(key(1))).isEqualTo(live(10, 100));
        assertThat(read(key(2))).isNull();
    }

    @Test
    void storesEmptyAndLargeValues() {
        write(key(1), live(10, 0));
        write(key(2), live(11, 300_000));

        assertThat(read(key(1))).isEqualTo(live(10, 0));
        assertThat(read(key(2))).isEqualTo(live(11, 300_000));
    }

    @Test
    void higherVersionWinsInAnyOrder() {
        assertThat(write(key(1), live(20, 8))).isEqualTo(live(20, 8));
        assertThat(write(key(1), live(10, 8))).isEqualTo(live(20, 8));
        assertThat(write(key(1), live(30, 8))).isEqualTo(live(30, 8));

        assertThat(read(key(1))).isEqualTo(live(30, 8));
    }

    @Test
    void tombstoneSupersedesOlderValues() {
        write(key(1), live(10, 8));
        write(key(1), tombstone(20));

        assertThat(write(key(1), live(15, 8))).isEqualTo(tombstone(20));
        assertThat(read(key(1))).isEqualTo(tombstone(20));
    }

    @Test
    void returnsExpiredCell() {
        Cell expired = new Cell.Live(new Version(10, NODE), 1, TypedValue.string(new byte[] {7}));

        write(key(1), expired);

        assertThat(read(key(1))).isEqualTo(expired);
    }

    @Test
    void cachesDoNotShareTheirKeys() {
        write(Key.of("one", "same"), live(10, 8));
        write(Key.of("two", "same"), live(20, 8));

        assertThat(read(Key.of("one", "same"))).isEqualTo(live(10, 8));
        assertThat(read(Key.of("two", "same"))).isEqualTo(live(20, 8));
    }

    @Test
    void completesEachConcurrentWriteOnce() {
        AtomicInteger completions = new AtomicInteger();
        List<CompletableFuture<WriteOutcome>> started = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            int number = i;
            started.add(bench().start((storage, callback) -> storage.write(
                    key(number % 100),
                    live(1000 + number, 20),
                    number % 2 == 0 ? Durability.FSYNC : Durability.INTERVAL,
                    outcome -> {
                        completions.incrementAndGet();
                        callback.accept(outcome);
                    })));
        }

        started.forEach(result -> assertThat(bench().await(result)).isInstanceOf(WriteOutcome.Stored.class));

        assertThat(completions).hasValue(300);
        for (int i = 0; i < 100; i++) {
            assertThat(read(key(i))).isEqualTo(live(1200 + i, 20));
        }
    }

    @Test
    void scanReturnsEachKeyOnceInOrder() {
        TreeMap<Key, Cell> expected = new TreeMap<>();
        for (int i = 0; i < 200; i++) {
            Cell cell = i % 5 == 0 ? tombstone(100 + i) : live(100 + i, 30);
            write(key(i), cell);
            write(key(i), live(50, 30));
            expected.put(key(i), cell);
        }
        int middle = Slots.COUNT / 2;

        assertThat(scanAll(0, Slots.COUNT - 1, 7)).isEqualTo(entries(expected, 0, Slots.COUNT - 1));
        assertThat(scanAll(0, middle, 1000)).isEqualTo(entries(expected, 0, middle));
        assertThat(scanAll(middle, middle + 100, 3)).isEqualTo(entries(expected, middle, middle + 100));
        int one = key(17).slot();
        assertThat(scanAll(one, one, 1)).isEqualTo(entries(expected, one, one));
    }

    @Test
    void cacheScanFindsEachKeyAmongOtherCachesAndSlots() {
        TreeMap<Key, Cell> expected = new TreeMap<>();
        SlotSet slots = SlotSet.range(3, 9).minus(SlotSet.range(5, 6));
        for (int i = 0; i < 1200; i++) {
            String cache = i % 40 < 2 ? "b" : i % 40 < 30 ? "a" : "c";
            Key key = Key.inSlot(cache, KeyKind.ENTRY, 2 + i / 130, "key" + i);
            Cell cell = i % 7 == 0 ? tombstone(100 + i) : live(100 + i, 1);
            write(key, cell);
            if (cache.equals("b") && slots.contains(key.slot())) {
                expected.put(key, cell);
            }
        }

        for (int limit : new int[] {1, 5, 1000}) {
            List<KeyedCell> found = new ArrayList<>();
            ScanOutcome.CellPage page;
            do {
                Key after = found.isEmpty() ? null : found.getLast().key();
                ScanOutcome outcome =
                        bench().execute((storage, callback) -> storage.scanCache("b", slots, after, limit, callback));
                page = (ScanOutcome.CellPage) outcome;
                found.addAll(page.entries());
            } while (page.more());

            assertThat(found)
                    .filteredOn(entry -> entry.key().cache().equals("b")
                            && slots.contains(entry.key().slot()))
                    .isEqualTo(entries(expected, 0, Slots.COUNT - 1));
        }
    }

    private static List<KeyedCell> entries(TreeMap<Key, Cell> cells, int firstSlot, int lastSlot) {
        return cells.entrySet().stream()
                .filter(entry ->
                        entry.getKey().slot() >= firstSlot && entry.getKey().slot() <= lastSlot)
                .map(entry -> new KeyedCell(entry.getKey(), entry.getValue()))
                .toList();
    }

    @Test
    void acknowledgedWritesSurviveRestart() throws Exception {
        for (int i = 0; i < 200; i++) {
            write(key(i), live(100 + i, 50));
        }

        bench().restart();
        write(key(7), live(5, 50));
        bench().restart();

        for (int i = 0; i < 200; i++) {
            assertThat(read(key(i))).isEqualTo(live(100 + i, 50));
        }
    }

    @Test
    void randomWritesConvergeToNewestCell() throws Exception {
        Random random = new Random(42);
        TreeMap<Key, Cell> expected = new TreeMap<>();
        for (int i = 0; i < 1500; i++) {
            Key key = key(random.nextInt(60));
            long timestamp = random.nextInt(1_000);
            Cell cell = random.nextInt(4) == 0 ? tombstone(timestamp) : live(timestamp, random.nextInt(120));
            Cell merged = expected.merge(key, cell, Cell::mergePresent);

            assertThat(write(key, cell)).isEqualTo(merged);

            if (random.nextInt(200) == 0) {
                bench().restart();
            }
            Key other = key(random.nextInt(60));
            assertThat(read(other)).isEqualTo(expected.get(other));
        }
        assertThat(scanAll(0, Slots.COUNT - 1, 10)).isEqualTo(entries(expected, 0, Slots.COUNT - 1));
    }

    @Test
    void highestVersionIsExactOrASyntheticUpperBound() {
        assertThat(highestVersion(key(0))).isEqualTo(Version.ZERO);
        for (int i = 0; i < 400; i++) {
            write(key(i), i % 5 == 0 ? tombstone(1_000 + i) : live(1_000 + i, 200));
        }
        for (int i = 0; i < 400; i += 3) {
            write(key(i), live(1 + i, 10));
        }

        for (int i = 0; i < 400; i++) {
            Version stored = new Version(1_000 + i, NODE);
            assertThat(highestVersion(key(i)))
                    .matches(highest -> highest.isSynthetic() ? highest.isAfter(stored) : highest.equals(stored));
        }
    }

    @Test
    void highestVersionDoesNotIgnorePendingWrite() {
        write(key(0), live(1, 10));
        Cell pending = live(2, 10);

        Optional<Version> highest = bench().execute((storage, callback) -> {
            storage.write(key(0), pending, Durability.FSYNC, outcome -> {});
            callback.accept(Optional.ofNullable(storage.highestVersion(key(0))));
        });

        assertThat(highest).isIn(Optional.empty(), Optional.of(pending.version()));
    }

    private Version highestVersion(Key key) {
        Optional<Version> highest = bench().execute(
                        (storage, callback) -> callback.accept(Optional.ofNullable(storage.highestVersion(key))));
        return highest.orElseThrow();
    }
}

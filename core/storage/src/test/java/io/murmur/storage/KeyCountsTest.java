package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheRange;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.Storage.CountStep;
import io.murmur.spi.Storage.KeySetDigest;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.count.KeyCounts;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the counts that a shard keeps with scans. Each of the two partitions takes several steps to scan. */
class KeyCountsTest {

    private static final String CACHE = "default";
    private static final int KEYS = 5_000;
    private static final int SLOTS_PER_PARTITION = Slots.COUNT / 2;
    private static final StoreSettings SETTINGS = new StoreSettings(
            1,
            slot -> 0,
            64 << 10,
            4 << 10,
            1 << 20,
            1000,
            Duration.ofMillis(100),
            1 << 20,
            0.05,
            StoreSettings.DEFAULT_PURGE_INTERVAL);

    private final SeededStore bench = new SeededStore(SETTINGS);
    private long nowMillis = 1_000_000;
    private long timestamp = nowMillis << 16;

    KeyCountsTest() throws IOException {}

    private Version nextVersion() {
        return new Version(++timestamp, new NodeId(1, 1));
    }

    private Cell value(long expiresAtMillis) {
        return new Cell.Live(nextVersion(), expiresAtMillis, TypedValue.string(new byte[1]));
    }

    private Cell valueOfKind(TypedValue.Kind kind) {
        return new Cell.Live(nextVersion(), Cell.NEVER, new TypedValue(kind, new byte[1]));
    }

    private void write(Key key, Cell cell) {
        assertThat(bench.write(key, cell)).isInstanceOf(WriteOutcome.Stored.class);
    }

    private void fill() {
        for (int number = 0; number < KEYS; number++) {
            bench.startWrite(key(number), value(Cell.NEVER), Durability.FSYNC);
            if (number % 100 == 0) {
                bench.threads.runUntilIdle();
            }
        }
        flush();
    }

    private void startFlush() {
        bench.threads
                .shard(0)
                .execute(() -> ((ShardStore) bench.store.shard(0)).flushOlderThan(Long.MAX_VALUE, () -> {}));
    }

    private void flush() {
        bench.threads.runUntilIdle();
        startFlush();
        bench.threads.runUntilIdle();
    }

    /** Starts one step, and returns a list that will receive its result. */
    private List<CountStep> startStep(String cache, int firstPartition) {
        List<CountStep> steps = new ArrayList<>();
        SlotSet slots = SlotSet.ALL.from(firstPartition * SLOTS_PER_PARTITION);
        bench.threads
                .shard(0)
                .execute(
                        () -> bench.store.shard(0).countKeys(cache, slots, SLOTS_PER_PARTITION, nowMillis, steps::add));
        return steps;
    }

    private CountStep step(String cache, int firstPartition) {
        List<CountStep> steps = startStep(cache, firstPartition);
        bench.threads.runUntil(() -> !steps.isEmpty());
        return steps.getFirst();
    }

    private List<Optional<KeySetDigest>> count(String cache) {
        List<Optional<KeySetDigest>> digests = new ArrayList<>();
        for (int steps = 0; digests.size() < 2; steps++) {
            assertThat(steps).isLessThan(20);
            digests.addAll(((CountStep.Counted) step(cache, digests.size())).partitions());
        }
        return digests;
    }

    private List<Optional<KeySetDigest>> scan() {
        long[] keys = new long[2];
        long[] sums = new long[2];
        bench.scanAll().forEach(entry -> {
            Cell.Live live = Cell.visible(entry.cell(), nowMillis);
            if (entry.key().isEntryOf(CACHE) && live != null && !live.value().isPlaceholder()) {
                keys[entry.key().slot() / SLOTS_PER_PARTITION]++;
                sums[entry.key().slot() / SLOTS_PER_PARTITION] += KeyHash.of(entry.key());
            }
        });
        return List.of(
                Optional.of(new KeySetDigest(keys[0], sums[0])), Optional.of(new KeySetDigest(keys[1], sums[1])));
    }

    /** Checks the count against a scan, and returns the bytes that it has scanned itself. */
    private long checkCount(long expectedKeys) {
        long before = bench.store.counters().get(StoreCounter.SCANNED_BYTES);
        List<Optional<KeySetDigest>> counted = count(CACHE);
        long scannedBytes = bench.store.counters().get(StoreCounter.SCANNED_BYTES) - before;
        assertThat(counted).isEqualTo(scan());
        assertThat(counted.stream()
                        .mapToLong(digest -> digest.orElseThrow().count())
                        .sum())
                .isEqualTo(expectedKeys);
        return scannedBytes;
    }

    @Test
    void followsInsertsOverwritesAndDeletesWithoutAScan() {
        fill();
        assertThat(checkCount(KEYS)).isPositive();

        for (int number = 0; number < 20; number++) {
            write(key(number), value(Cell.NEVER));
            write(key(100 + number), new Cell.Tombstone(nextVersion()));
            write(key(KEYS + number), value(Cell.NEVER));
            write(key(KEYS + number), value(Cell.NEVER));
            write(key(2 * KEYS + number), new Cell.Tombstone(nextVersion()));
        }
        write(key(100), value(Cell.NEVER));
        write(key(200), new Cell.Tombstone(new Version(1, new NodeId(1, 1))));

        assertThat(checkCount(KEYS + 1)).isZero();
    }

    @Test
    void omitsPlaceholdersEvictedValuesInternalRecordsAndOtherCaches() {
        fill();
        checkCount(KEYS);

        write(key(0), valueOfKind(TypedValue.Kind.LOAD_LEASE));
        write(key(KEYS), valueOfKind(TypedValue.Kind.CACHED_MISS));
        write(key(1), value(-5));
        write(Key.of(CACHE, KeyKind.TAG, "tag"), value(Cell.NEVER));
        write(Key.of("other", "key"), value(Cell.NEVER));

        assertThat(checkCount(KEYS - 2)).isZero();
    }

    @Test
    void followsWritesWhosePreviousCellsHaveBeenCompactedAway() {
        fill();
        checkCount(KEYS);
        IntStream.range(0, 50).forEach(number -> write(key(number), new Cell.Tombstone(nextVersion())));
        List<String> tables = bench.files("tables", ".mapdb");

        for (int number = 0; tables.stream().anyMatch(bench.files("tables", ".mapdb")::contains); number++) {
            assertThat(number).isLessThan(1_000);
            write(Key.of("other", "key" + number), StorageContract.live(++timestamp, 50_000));
            flush();
        }

        assertThat(checkCount(KEYS - 50)).isZero();
    }

    @Test
    void followsExpiriesUntilTooManyHavePassed() {
        fill();
        IntStream.range(0, 1_000).forEach(number -> write(key(number), value(nowMillis + 1 + number)));
        checkCount(KEYS);
        write(key(0), value(Cell.NEVER));
        write(key(2_000), value(nowMillis + 5));

        nowMillis += 10;
        assertThat(checkCount(KEYS - 10)).isZero();
        nowMillis += 900;
        assertThat(checkCount(KEYS - 910)).isPositive();
        nowMillis -= 100;
        assertThat(checkCount(KEYS - 810)).as("after the clock has gone back").isPositive();
    }

    @Test
    void scansAgainInsteadOfLookingUpManyKeys() {
        fill();
        checkCount(KEYS);

        IntStream.range(0, 400).forEach(number -> write(key(number), new Cell.Tombstone(nextVersion())));

        assertThat(checkCount(KEYS - 400)).isPositive();
    }

    @Test
    void scansAgainOnlyAfterItsOwnCacheIsCleared() {
        fill();
        checkCount(KEYS);
        Version beforeNewKey = nextVersion();
        write(key(KEYS), value(Cell.NEVER));

        write(RangeTombstone.key("other", 0, Slots.COUNT - 1), RangeTombstone.cell(beforeNewKey));
        assertThat(checkCount(KEYS + 1)).isZero();

        write(RangeTombstone.key(CACHE, 0, Slots.COUNT - 1), RangeTombstone.cell(beforeNewKey));
        checkCount(1);
        write(key(0), value(Cell.NEVER));
        write(key(1), new Cell.Tombstone(nextVersion()));
        checkCount(2);
    }

    @Test
    void survivesThePurgeOfTombstones() {
        fill();
        IntStream.range(0, 50).forEach(number -> write(key(number), new Cell.Tombstone(nextVersion())));
        checkCount(KEYS - 50);

        nowMillis += 10_000;
        timestamp = nowMillis << 16;
        bench.raise(nowMillis - 1_000);
        write(key(0), value(Cell.NEVER));
        bench.purge();
        write(key(1), value(Cell.NEVER));

        assertThat(checkCount(KEYS - 48)).isZero();
    }

    @Test
    void forgetsKeysThatCleanupHasRemoved() {
        fill();
        checkCount(KEYS);
        List<Long> freed = new ArrayList<>();

        bench.store.remover().remove(List.of(new CacheRange(CACHE, 0, Slots.COUNT - 1)), freed::add);
        while (freed.isEmpty()) {
            bench.threads.advance(Duration.ofSeconds(1));
            bench.threads.runUntilIdle();
        }

        checkCount(0);
    }

    @Test
    void rejectsTheCountOfDamagedSlots() {
        fill();
        checkCount(KEYS);

        bench.store.markAllDamaged("test", () -> {});

        assertThat(step(CACHE, 0)).isInstanceOf(CountStep.Refused.class);
    }

    @Test
    void hasNoCountForAPartitionWhileAKeyHasTags() {
        checkCount(0);
        Key tagged = Key.inSlot(CACHE, KeyKind.ENTRY, 0, "tagged");

        write(tagged, valueOfKind(TypedValue.Kind.TAG_ENVELOPE));
        for (int counts = 0; counts < 2; counts++) {
            assertThat(count(CACHE)).containsExactly(Optional.empty(), Optional.of(new KeySetDigest(0, 0)));
        }

        write(tagged, value(Cell.NEVER));
        checkCount(1);
    }

    @Test
    void keepsTheCountOfTheLargestCacheWhileManyOthersAreCounted() {
        fill();
        checkCount(KEYS);

        IntStream.range(0, 2 * KeyCounts.MAX_CACHES).forEach(number -> count("cache" + number));

        assertThat(checkCount(KEYS)).isZero();
    }

    /** A count must show a state that the key has had, although a later write is applied before an earlier one. */
    @Test
    void countsNoKeyTwiceWhileItsPreviousCellIsLookedUp() {
        fill();
        checkCount(KEYS);
        for (int number = 0; number < 40; number++) {
            write(key(number), new Cell.Tombstone(nextVersion()));
            startFlush();
            bench.startWrite(key(number), value(Cell.NEVER), Durability.FSYNC);

            long keys = count(CACHE).stream()
                    .mapToLong(digest -> digest.orElseThrow().count())
                    .sum();

            assertThat(keys).isBetween(KEYS - 1L, (long) KEYS);
            bench.threads.runUntilIdle();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void agreesWithAScanAfterWritesDuringScansLookupsAndFlushes(long seed) {
        Random random = new Random(seed);
        fill();
        for (int round = 0; round < 30; round++) {
            if (random.nextInt(3) == 0) {
                // Hides nothing, but restarts the scans.
                Version old = new Version(round + 1, new NodeId(1, 1));
                write(RangeTombstone.key(CACHE, 0, Slots.COUNT - 1), RangeTombstone.cell(old));
            }
            for (int action = 0; action < 80; action++) {
                switch (random.nextInt(40)) {
                    case 0 -> startFlush();
                    case 1, 2, 3 -> startStep(CACHE, random.nextInt(2));
                    case 4 -> nowMillis += 5;
                    default -> bench.startWrite(randomKey(random), randomCell(random), Durability.FSYNC);
                }
                IntStream.range(0, random.nextInt(6)).forEach(task -> bench.threads.step());
            }
            bench.threads.runUntilIdle();
            assertThat(count(CACHE)).as("round %d", round).isEqualTo(scan());
        }
    }

    private static Key randomKey(Random random) {
        return key(random.nextInt(random.nextBoolean() ? 30 : KEYS + 1_000));
    }

    private Cell randomCell(Random random) {
        return switch (random.nextInt(6)) {
            case 0, 1 -> new Cell.Tombstone(nextVersion());
            case 2 -> value(nowMillis + random.nextInt(200));
            // A delayed write, which may be older than the stored cell.
            case 3 -> new Cell.Tombstone(new Version(timestamp - random.nextInt(KEYS), new NodeId(2, 2)));
            default -> value(Cell.NEVER);
        };
    }

    @Test
    void countsKeyOnceIfItIsWrittenWhileItsBulkCopyCompletes() {
        List<Key> keys =
                IntStream.range(0, KEYS).mapToObj(StorageContract::key).sorted().toList();
        write(keys.getLast(), new Cell.Tombstone(nextVersion()));
        flush();
        bench.read(keys.getLast());
        checkCount(0);
        List<Key> completed = new ArrayList<>();
        BulkWrites bulk = bench.store.rebuild(0).bulkWrites();
        keys.subList(KEYS - 1_000, KEYS)
                .forEach(key -> bulk.write(
                        key,
                        new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(new byte[100])),
                        (written, cell, outcome) -> completed.add(written)));
        bulk.flush();
        bench.threads.runUntil(() -> !completed.isEmpty());

        checkCount(1_000);
        write(keys.getLast(), value(Cell.NEVER));
        assertThat(completed).doesNotContain(keys.getLast());
        while (completed.size() < 1_000) {
            bench.threads.advance(Duration.ZERO);
            bench.threads.runUntilIdle();
        }

        checkCount(1_000);
    }
}

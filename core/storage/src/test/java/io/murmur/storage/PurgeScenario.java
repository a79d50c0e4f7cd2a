package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.simulation.SimulatedCrash;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Repeatedly runs a store that purges tombstones, until a seeded power failure or kill. Purge boundaries advance only
 * over acknowledged writes. Old cells are redelivered, as by delayed hints, messages or replicas. Verifies that no read
 * misses an acknowledged value or returns a deleted one.
 */
final class PurgeScenario {

    private static final int SHARDS = 2;
    private static final int KEYS = 30;
    private static final int RUNS = 5;

    private final long seed;
    private final Random random;
    private final SimulatedDisk disk;

    private final Map<Key, Cell> acknowledged = new TreeMap<>();
    private final Map<Key, Set<Cell>> attempted = new HashMap<>();
    private final List<Storage.KeyedCell> unacknowledged = new ArrayList<>();
    private final List<Storage.KeyedCell> old = new ArrayList<>();
    private final long[] requestedBoundaries = new long[SHARDS];
    private final long[] effectiveBoundaries = new long[SHARDS];
    private long nowMillis = 1;
    private int late;
    private int raised;
    private int deletions;
    private int purged;
    private SeededThreads threads;
    private @Nullable ReplicaStore store;

    PurgeScenario(long seed) {
        this.seed = seed;
        this.random = new Random(seed);
        this.disk = new SimulatedDisk(random);
        this.threads = new SeededThreads(random, SHARDS);
    }

    int late() {
        return late;
    }

    int raised() {
        return raised;
    }

    int purged() {
        return purged;
    }

    int deletions() {
        return deletions;
    }

    void run() throws IOException {
        for (int run = 0; run < RUNS; run++) {
            open();
            opened().recycleLogSegments(random);
            runOperations(200 + random.nextInt(600));
            purged += (int) opened().counters().get(StoreCounter.PURGED);
            crash();
        }
        open();
        checkAll();
    }

    private void open() throws IOException {
        while (store == null) {
            if (random.nextInt(3) == 0) {
                disk.crashInside(1 + random.nextInt(60));
            }
            threads = new SeededThreads(random, SHARDS);
            try {
                store = ReplicaStore.open(
                        TestSettings.tiny(SHARDS, Duration.ofMillis(500)),
                        disk,
                        threads,
                        threads.threads(),
                        TestSettings.FAIL_ON_FATAL);
                disk.heal();
            } catch (SimulatedCrash e) {
                crash();
            }
        }
        for (int shard = 0; shard < SHARDS; shard++) {
            long purgeBoundary = opened().purgeBoundaries(shard).of(shard);
            assertThat(purgeBoundary)
                    .as("seed %d", seed)
                    .isBetween(effectiveBoundaries[shard], requestedBoundaries[shard]);
            effectiveBoundaries[shard] = purgeBoundary;
            requestedBoundaries[shard] = purgeBoundary;
        }
        checkAll();
    }

    private void crash() {
        store = null;
        if (random.nextInt(3) == 0) {
            disk.kill();
        } else {
            disk.crash();
        }
    }

    private ReplicaStore opened() {
        if (store == null) {
            throw new IllegalStateException("not open");
        }
        return store;
    }

    private static int shardOf(Key key) {
        return key.slot() % SHARDS;
    }

    private Storage storageOf(Key key) {
        return opened().shard(shardOf(key));
    }

    private void onShard(Key key, Runnable task) {
        threads.shard(shardOf(key)).execute(task);
    }

    private void runOperations(int calls) {
        if (random.nextInt(4) != 0) {
            disk.crashInside(1 + random.nextInt(1_200));
        }
        try {
            for (int call = 0; call < calls; call++) {
                randomOperation();
                for (int step = random.nextInt(14); step > 0; step--) {
                    threads.step();
                }
                if (random.nextInt(30) == 0) {
                    threads.advance(Duration.ofMillis(random.nextInt(1_000)));
                }
                if (random.nextInt(60) == 0) {
                    threads.runUntilIdle();
                }
            }
        } catch (SimulatedCrash e) {
            // The next run recovers.
        }
    }

    private void randomOperation() {
        Key key = Key.of("default", "key-" + random.nextInt(KEYS));
        switch (random.nextInt(12)) {
            case 0, 1, 2 -> onShard(key, () -> storageOf(key).read(key, outcome -> checkRead(key, outcome)));
            case 3 -> {
                int shard = random.nextInt(SHARDS);
                int limit = 1 + random.nextInt(12);
                threads.shard(shard)
                        .execute(() -> opened().shard(shard)
                                .scan(0, Slots.COUNT - 1, null, limit, outcome -> checkScan(shard, limit, outcome)));
            }
            case 4 -> raise();
            case 5, 6 -> {
                // Retry unacknowledged writes, as a coordinator would.
                List.copyOf(unacknowledged).stream().limit(5).forEach(entry -> write(entry.key(), entry.cell()));
            }
            case 7, 8 -> {
                if (!old.isEmpty()) {
                    Storage.KeyedCell redelivered = old.get(random.nextInt(old.size()));
                    late++;
                    write(redelivered.key(), redelivered.cell());
                }
            }
            default -> {
                Cell cell = cell();
                attempted.computeIfAbsent(key, any -> new HashSet<>()).add(cell);
                unacknowledged.add(new Storage.KeyedCell(key, cell));
                write(key, cell);
            }
        }
    }

    private Cell cell() {
        Version version = new Version(++nowMillis << 16, new NodeId(0, random.nextInt(3)));
        if (random.nextInt(3) == 0) {
            return new Cell.Tombstone(version);
        }
        byte[] value = new byte[random.nextInt(200)];
        random.nextBytes(value);
        return new Cell.Live(
                version,
                random.nextInt(3) == 0 ? nowMillis + random.nextInt(60) : Cell.NEVER,
                TypedValue.string(value));
    }

    /** Raises a shard's purge boundary, at most to the oldest unacknowledged write. */
    private void raise() {
        int shard = random.nextInt(SHARDS);
        long purgeBoundary = nowMillis + 1;
        for (Storage.KeyedCell entry : unacknowledged) {
            purgeBoundary = Math.min(purgeBoundary, entry.cell().version().wallMillis());
        }
        purgeBoundary = Math.max(1, purgeBoundary - random.nextInt(20));
        long chosen = purgeBoundary;
        threads.shard(shard).execute(() -> {
            requestedBoundaries[shard] = Math.max(requestedBoundaries[shard], chosen);
            opened().purgeBoundaries(shard).raise(0, Slots.COUNT - 1, chosen, () -> {
                raised++;
                effectiveBoundaries[shard] = Math.max(effectiveBoundaries[shard], chosen);
            });
        });
    }

    private void write(Key key, Cell cell) {
        onShard(
                key,
                () -> storageOf(key).write(key, cell, Durability.FSYNC, outcome -> checkWrite(key, cell, outcome)));
    }

    private void checkWrite(Key key, Cell cell, WriteOutcome outcome) {
        switch (outcome) {
            case WriteOutcome.Stored held -> {
                assertThat(Cell.compare(held.cell(), cell)).as("seed %d", seed).isGreaterThanOrEqualTo(0);
                if (unacknowledged.remove(new Storage.KeyedCell(key, cell))) {
                    old.add(new Storage.KeyedCell(key, cell));
                }
                acknowledged.merge(key, cell, Cell::mergePresent);
                if (attempted.get(key) != null && attempted.get(key).contains(held.cell())) {
                    acknowledged.merge(key, held.cell(), Cell::mergePresent);
                } else {
                    assertThat(held.cell()).as("seed %d", seed).isInstanceOf(Cell.Tombstone.class);
                }
            }
            case WriteOutcome.Refused refused ->
                assertThat(refused.fault()).as("seed %d: %s", seed, refused).isEqualTo(Storage.StorageFault.OVERLOADED);
        }
    }

    private void checkRead(Key key, ReadOutcome outcome) {
        assertThat(outcome).as("seed %d", seed).isInstanceOf(ReadOutcome.Found.class);
        checkCell(key, ((ReadOutcome.Found) outcome).cell());
    }

    private void checkScan(int shard, int limit, ScanOutcome outcome) {
        assertThat(outcome).as("seed %d", seed).isInstanceOf(ScanOutcome.CellPage.class);
        ScanOutcome.CellPage page = (ScanOutcome.CellPage) outcome;
        assertThat(page.entries().size()).isBetween(page.more() ? 1 : 0, limit);
        Map<Key, Cell> seen = new TreeMap<>();
        page.entries().forEach(entry -> seen.put(entry.key(), entry.cell()));
        for (int number = 0; number < KEYS; number++) {
            Key key = Key.of("default", "key-" + number);
            boolean covered = !page.more()
                    || key.compareTo(page.entries()
                                    .get(page.entries().size() - 1)
                                    .key())
                            <= 0;
            if (covered && shardOf(key) == shard) {
                checkCell(key, seen.get(key));
            }
        }
    }

    private void checkCell(Key key, @Nullable Cell cell) {
        Cell expected = acknowledged.get(key);
        if (cell == null) {
            assertThat(expected == null || PurgeBoundaries.isPurgeable(expected, requestedBoundaries[shardOf(key)]))
                    .as("seed %d: %s has lost %s, boundary %d", seed, key, expected, requestedBoundaries[shardOf(key)])
                    .isTrue();
            deletions += expected == null ? 0 : 1;
        } else {
            assertThat(attempted.get(key)).as("seed %d", seed).contains(cell);
            assertThat(expected == null || Cell.compare(expected, cell) <= 0)
                    .as("seed %d: %s went back from %s to %s", seed, key, expected, cell)
                    .isTrue();
            assertThat(PurgeBoundaries.isPurgeable(cell, effectiveBoundaries[shardOf(key)]))
                    .as("seed %d: %s shows %s, past %d", seed, key, cell, effectiveBoundaries[shardOf(key)])
                    .isFalse();
            acknowledged.merge(key, cell, Cell::mergePresent);
        }
    }

    private void checkAll() {
        List<Key> completed = new ArrayList<>();
        for (int number = 0; number < KEYS; number++) {
            Key key = Key.of("default", "key-" + number);
            onShard(
                    key,
                    () -> storageOf(key).read(key, outcome -> {
                        checkRead(key, outcome);
                        completed.add(key);
                    }));
        }
        threads.runUntil(() -> completed.size() == KEYS);
    }
}

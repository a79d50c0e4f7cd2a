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
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Repeatedly runs a store on a simulated disk until a seeded power failure or kill. After each restart, verifies that
 * every acknowledged or read cell survived, and that no unwritten cell appeared.
 */
final class CrashScenario {

    private static final int SHARDS = 2;
    private static final int KEYS = 40;
    private static final int RUNS = 6;

    private final long seed;
    private final Random random;
    private final SimulatedDisk disk;

    /** Cells that must survive any crash. */
    private final Map<Key, Cell> durable = new TreeMap<>();

    /** Acknowledged cells with interval durability, which must survive a kill but not a power failure. */
    private final Map<Key, Cell> unsynced = new TreeMap<>();

    private final Map<Key, Set<Cell>> attempted = new HashMap<>();
    private long timestamp;
    private int acknowledged;
    private int compactions;
    private int crashesInside;
    private int crashesInRecovery;

    private SeededThreads threads;
    private @Nullable ReplicaStore store;

    CrashScenario(long seed) {
        this.seed = seed;
        this.random = new Random(seed);
        this.disk = new SimulatedDisk(random);
        this.threads = new SeededThreads(random, SHARDS);
    }

    int acknowledged() {
        return acknowledged;
    }

    int compactions() {
        return compactions;
    }

    int crashesInside() {
        return crashesInside;
    }

    int crashesInRecovery() {
        return crashesInRecovery;
    }

    void run() throws IOException {
        for (int run = 0; run < RUNS; run++) {
            open();
            // The first runs of some seeds write the log without reusing files.
            if (run >= seed % 3) {
                opened().recycleLogSegments(random);
            }
            checkAll();
            runOperations(random.nextInt(250));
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
                        TestSettings.tiny(SHARDS), disk, threads, threads.threads(), TestSettings.FAIL_ON_FATAL);
                disk.heal();
            } catch (SimulatedCrash e) {
                crashesInRecovery++;
                crash();
            }
        }
        assertThat(store.damage()).as("seed %d", seed).isEmpty();
    }

    /** Simulates a power failure or a process kill. */
    private void crash() {
        if (store != null) {
            compactions += (int) store.counters().get(StoreCounter.COMPACTIONS);
        }
        store = null;
        if (random.nextInt(3) == 0) {
            disk.kill();
        } else {
            disk.crash();
            unsynced.clear();
        }
    }

    private ReplicaStore opened() {
        if (store == null) {
            throw new IllegalStateException("not open");
        }
        return store;
    }

    private Storage storageOf(Key key) {
        return opened().shard(key.slot() % SHARDS);
    }

    private void runOperations(int calls) {
        if (random.nextInt(4) != 0) {
            disk.crashInside(1 + random.nextInt(400));
        }
        try {
            for (int call = 0; call < calls; call++) {
                randomOperation();
                for (int step = random.nextInt(12); step > 0; step--) {
                    threads.step();
                }
                if (random.nextInt(50) == 0) {
                    threads.advance(Duration.ofMillis(random.nextInt(2_000)));
                }
            }
            if (random.nextBoolean()) {
                threads.runUntilIdle();
            }
        } catch (SimulatedCrash e) {
            crashesInside++;
        }
    }

    private void randomOperation() {
        Key key = key(random.nextInt(KEYS));
        boolean interval = key.cache().equals("interval");
        switch (random.nextInt(4)) {
            case 0 -> onShard(key, () -> storageOf(key).read(key, outcome -> checkRead(key, interval, outcome)));
            case 1 ->
                onShard(
                        key,
                        () -> storageOf(key)
                                .scan(0, Slots.COUNT - 1, null, 1 + random.nextInt(20), outcome -> checkScan(outcome)));
            default -> {
                Cell cell = cell();
                attempted.computeIfAbsent(key, any -> new HashSet<>()).add(cell);
                Durability durability = interval ? Durability.INTERVAL : Durability.FSYNC;
                onShard(
                        key,
                        () -> storageOf(key)
                                .write(key, cell, durability, outcome -> checkWrite(key, cell, interval, outcome)));
            }
        }
    }

    private void onShard(Key key, Runnable task) {
        threads.shard(key.slot() % SHARDS).execute(task);
    }

    private static Key key(int number) {
        return Key.of(number % 4 == 0 ? "interval" : "default", "key-" + number);
    }

    /** Returns a random cell. It is usually the newest, but sometimes older, like a repair or a hint. */
    private Cell cell() {
        long of = random.nextInt(5) == 0 ? random.nextLong(timestamp + 1) : ++timestamp;
        Version version = new Version(of, new NodeId(0, random.nextInt(3)));
        if (random.nextInt(6) == 0) {
            return new Cell.Tombstone(version);
        }
        byte[] value = new byte[random.nextInt(200)];
        random.nextBytes(value);
        return new Cell.Live(version, Cell.NEVER, TypedValue.string(value));
    }

    private void checkWrite(Key key, Cell cell, boolean interval, WriteOutcome outcome) {
        switch (outcome) {
            case WriteOutcome.Stored held -> {
                acknowledged++;
                assertThat(Cell.compare(held.cell(), cell)).as("seed %d", seed).isGreaterThanOrEqualTo(0);
                recordObserved(key, interval, held.cell());
            }
            case WriteOutcome.Refused refused ->
                assertThat(refused.fault()).as("seed %d: %s", seed, refused).isEqualTo(Storage.StorageFault.OVERLOADED);
        }
    }

    private void checkRead(Key key, boolean interval, ReadOutcome outcome) {
        assertThat(outcome).as("seed %d", seed).isInstanceOf(ReadOutcome.Found.class);
        checkStored(key, ((ReadOutcome.Found) outcome).cell());
        recordObserved(key, interval, ((ReadOutcome.Found) outcome).cell());
    }

    private void checkScan(ScanOutcome outcome) {
        assertThat(outcome).as("seed %d", seed).isInstanceOf(ScanOutcome.CellPage.class);
        for (Storage.KeyedCell entry : ((ScanOutcome.CellPage) outcome).entries()) {
            checkStored(entry.key(), entry.cell());
            recordObserved(entry.key(), entry.key().cache().equals("interval"), entry.cell());
        }
    }

    /** Records a cell that was acknowledged or read, and so must not be lost. */
    private void recordObserved(Key key, boolean interval, @Nullable Cell cell) {
        if (cell != null) {
            (interval ? unsynced : durable).merge(key, cell, Cell::mergePresent);
        }
    }

    private void checkStored(Key key, @Nullable Cell held) {
        if (held != null) {
            assertThat(attempted.getOrDefault(key, Set.of()))
                    .as("seed %d: a cell of %s that was never written", seed, key)
                    .contains(held);
        }
        Cell expected = Cell.merge(durable.get(key), unsynced.get(key));
        if (expected != null) {
            assertThat(held).as("seed %d: %s has lost %s", seed, key, expected).isNotNull();
            assertThat(Cell.compare(expected, Objects.requireNonNull(held)))
                    .as("seed %d: %s went back from %s to %s", seed, key, expected, held)
                    .isLessThanOrEqualTo(0);
        }
    }

    private void checkAll() {
        List<String> completed = new ArrayList<>();
        for (int number = 0; number < KEYS; number++) {
            Key key = key(number);
            onShard(
                    key,
                    () -> storageOf(key).read(key, outcome -> {
                        checkRead(key, key.cache().equals("interval"), outcome);
                        completed.add(key.toString());
                    }));
        }
        threads.runUntil(() -> completed.size() == KEYS);
        assertThat(opened().greatestTimestamp())
                .as("seed %d", seed)
                .isGreaterThanOrEqualTo(durable.values().stream()
                        .mapToLong(cell -> cell.version().timestamp())
                        .max()
                        .orElse(0));
    }
}

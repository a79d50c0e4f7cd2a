package io.murmur.simulation;

import static io.murmur.simulation.NodeHarness.A;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SimulatedStorageTest {

    private static final Key KEY = Key.of("cache", "key");

    private final AtomicReference<SimulatedStorage> atA = new AtomicReference<>();
    private NodeHarness harness = harness(1);

    private NodeHarness harness(long seed) {
        return new NodeHarness(seed, environment -> {
            SimulatedStorage storage = new SimulatedStorage(environment);
            if (environment.id().equals(A)) {
                atA.set(storage);
            }
            return (from, message) -> {};
        });
    }

    private SimulatedStorage storage() {
        return Objects.requireNonNull(atA.get());
    }

    private static Cell cell(int version) {
        return new Cell.Live(new Version(version, A), Cell.NEVER, TypedValue.string(new byte[] {(byte) version}));
    }

    private WriteOutcome write(Key key, Cell cell) {
        AtomicReference<@Nullable WriteOutcome> outcome = new AtomicReference<>();
        storage().write(key, cell, Durability.FSYNC, outcome::set);
        harness.await(() -> outcome.get() != null);
        return Objects.requireNonNull(outcome.get());
    }

    private @Nullable Cell read(Key key) {
        AtomicReference<@Nullable ReadOutcome> outcome = new AtomicReference<>();
        storage().read(key, outcome::set);
        harness.await(() -> outcome.get() != null);
        return outcome.get() instanceof ReadOutcome.Found found ? found.cell() : null;
    }

    @Test
    void writeBecomesVisibleOnlyWhenDurable() {
        AtomicReference<@Nullable WriteOutcome> outcome = new AtomicReference<>();
        storage().write(KEY, cell(5), Durability.FSYNC, outcome::set);

        // The read waits for the write, which arrived first.
        assertThat(read(KEY)).isEqualTo(cell(5));
        assertThat(outcome.get()).isEqualTo(new WriteOutcome.Stored(cell(5)));
    }

    @Test
    void olderWriteReturnsNewerStoredCell() {
        write(KEY, cell(5));

        assertThat(write(KEY, cell(3))).isEqualTo(new WriteOutcome.Stored(cell(5)));
        assertThat(read(KEY)).isEqualTo(cell(5));
    }

    @Test
    void acknowledgedWritesSurviveKillsAndCrashes() {
        for (int seed = 0; seed < 50; seed++) {
            harness = harness(seed);
            Map<Key, Cell> acknowledged = new HashMap<>();
            for (int round = 1; round <= 6; round++) {
                Key key = Key.of("cache", "key-" + round % 3);
                write(key, cell(round));
                acknowledged.put(key, cell(round));
                storage().write(KEY, cell(100 + round), Durability.FSYNC, outcome -> {});
                if (round % 2 == 0) {
                    harness.world.kill(A);
                } else {
                    harness.world.crash(A);
                }
                harness.world.start(A);
                acknowledged.forEach((held, cell) -> assertThat(read(held)).isEqualTo(cell));
                assertThat(storage().maxTimestamp()).isGreaterThanOrEqualTo(round);
            }
        }
    }

    @Test
    void rejectsWritesUntilDiskHasSpace() {
        write(KEY, cell(1));
        harness.world.disk(A).setFull(true);

        WriteOutcome refused = write(KEY, cell(2));
        assertThat(refused)
                .isInstanceOfSatisfying(
                        WriteOutcome.Refused.class,
                        outcome -> assertThat(outcome.fault()).isEqualTo(Storage.StorageFault.DISK_FULL));
        assertThat(read(KEY)).isEqualTo(cell(1));

        harness.world.disk(A).setFull(false);
        assertThat(write(KEY, cell(3))).isEqualTo(new WriteOutcome.Stored(cell(3)));
    }

    @Test
    void failedSyncStopsNodeWithoutAcknowledging() {
        List<WriteOutcome> outcomes = new ArrayList<>();
        harness.world.disk(A).failNextSync();
        storage().write(KEY, cell(1), Durability.FSYNC, outcomes::add);
        harness.await(() -> !harness.world.isUp(A));
        harness.await(() -> harness.world.isUp(A));

        assertThat(outcomes).isEmpty();
    }

    @Test
    void scansSlotRangeInPages() {
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            Key key = Key.of("cache", "key-" + i);
            write(key, cell(1));
            keys.add(key);
        }
        keys.sort(null);
        int first = keys.get(3).slot();
        int last = keys.get(16).slot();

        List<Key> found = new ArrayList<>();
        boolean more = true;
        while (more) {
            List<Storage.ScanOutcome.CellPage> pages = new ArrayList<>();
            Key after = found.isEmpty() ? null : found.get(found.size() - 1);
            storage().scan(first, last, after, 4, outcome -> {
                if (outcome instanceof Storage.ScanOutcome.CellPage page) {
                    pages.add(page);
                }
            });
            pages.get(0).entries().forEach(entry -> found.add(entry.key()));
            more = pages.get(0).more();
        }

        assertThat(found).isEqualTo(keys.subList(3, 17));
    }
}

package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static io.murmur.storage.StorageContract.tombstone;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Durability;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies how a store uses the disk space below the free-disk floor. */
class DiskReserveTest {
    private static final int KEYS = 100;
    private static final int VALUE_BYTES = 100_000;

    private SeededStore bench = new SeededStore(StoreSettings.of(1, slot -> 0));
    private final long floorBytes = bench.disk.totalBytes() / 20;

    DiskReserveTest() throws IOException {}

    private WriteOutcome clear(long timestamp) {
        return bench.write(
                RangeTombstone.key(key(0).cache(), 0, Slots.COUNT - 1),
                RangeTombstone.cell(live(timestamp, 0).version()));
    }

    private void idle(int seconds) {
        for (int second = 0; second < seconds; second++) {
            bench.threads.runUntilIdle();
            bench.threads.advance(Duration.ofSeconds(1));
        }
        bench.threads.runUntilIdle();
    }

    /** Writes all keys and empties the commit log, so that only a compaction can free space. */
    private void writeAndFlush() {
        for (int i = 0; i < KEYS; i++) {
            bench.write(key(i), live(10, VALUE_BYTES));
        }
        bench.disk.fillUpTo(floorBytes - 1);
        bench.store.checkDiskSpace();
        idle(20);
    }

    @Test
    void logsOnlyTheRemovalsOfABatch() throws IOException {
        bench.write(key(1), live(10, 20));
        bench.disk.fillUpTo(floorBytes / 2);
        List<WriteOutcome> put = bench.startWrite(key(2), live(11, 20), Durability.FSYNC);
        List<WriteOutcome> delete = bench.startWrite(key(1), tombstone(12), Durability.FSYNC);
        bench.threads.runUntilIdle();

        assertThat(put).singleElement().isInstanceOf(WriteOutcome.Refused.class);
        assertThat(delete).containsExactly(new WriteOutcome.Stored(tombstone(12)));
        assertThat(bench.read(key(2))).isEqualTo(ReadOutcome.Found.NOTHING);
        bench.powerCut();
        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(tombstone(12)));
        assertThat(bench.read(key(2))).isEqualTo(ReadOutcome.Found.NOTHING);
    }

    @Test
    void floodOfWritesDoesNotCrowdOutRemovals() {
        bench.store.setGrowthRule(
                (key, stored, written) -> stored == null || written.weightBytes() >= stored.weightBytes());
        bench.fill(3, 10);
        bench.disk.fillUpTo(floorBytes / 2);
        bench.store.checkDiskSpace();

        List<List<WriteOutcome>> flood = IntStream.range(0, 5_000)
                .mapToObj(i -> bench.startWrite(key(0), live(100 + i, 101), Durability.FSYNC))
                .toList();
        List<WriteOutcome> delete = bench.startWrite(key(1), tombstone(20), Durability.FSYNC);
        List<WriteOutcome> shrink = bench.startWrite(key(2), live(20, 50), Durability.FSYNC);
        bench.threads.runUntilIdle();

        assertThat(delete).singleElement().isInstanceOf(WriteOutcome.Stored.class);
        assertThat(shrink).singleElement().isInstanceOf(WriteOutcome.Stored.class);
        assertThat(flood)
                .extracting(outcomes -> ((WriteOutcome.Refused) outcomes.getFirst()).fault())
                .containsOnly(StorageFault.DISK_FULL);
    }

    @Test
    void keepsTheEndOfTheReserveForClears() {
        bench.disk.fillUpTo(floorBytes / 8);

        assertThat(bench.write(key(1), tombstone(10))).isInstanceOf(WriteOutcome.Refused.class);
        assertThat(clear(11)).isInstanceOf(WriteOutcome.Stored.class);
    }

    /** A fifth of the data is too little garbage for a compaction above the floor. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesResumeAfterRemoval(boolean isCleared) {
        writeAndFlush();
        bench.disk.fillUpTo(floorBytes - VALUE_BYTES);
        assertThat(bench.write(key(0), live(11, VALUE_BYTES))).isInstanceOf(WriteOutcome.Refused.class);
        idle(20);
        assertThat(bench.write(key(0), live(11, VALUE_BYTES))).isInstanceOf(WriteOutcome.Refused.class);

        for (int i = 0; i < KEYS / 5; i++) {
            assertThat(isCleared ? clear(12) : bench.write(key(i), tombstone(12)))
                    .isInstanceOf(WriteOutcome.Stored.class);
        }
        idle(10);

        assertThat(bench.write(key(0), live(13, VALUE_BYTES))).isInstanceOf(WriteOutcome.Stored.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void compactionOfGarbageNeedsSpaceAboveTheFloor(boolean hasSpace) {
        writeAndFlush();
        bench.disk.fillUpTo(floorBytes + (hasSpace ? 200L : 25L) * VALUE_BYTES);
        for (int i = 0; i < KEYS / 2; i++) {
            bench.write(key(i), tombstone(12));
        }

        idle(120);

        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isEqualTo(hasSpace ? 1 : 0);
    }

    @Test
    void compactionBySizeWaitsForSpaceAboveTheFloor() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1));
        bench.faults.limitFreeBytes(floorBytes + (5 << 20));
        bench.fill(100, 100);
        assertThat(bench.store.counters().tables()).isGreaterThan(4);
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isZero();

        bench.faults.limitFreeBytes(floorBytes + (9 << 20));
        bench.fill(20, 1_000);
        assertThat(bench.store.counters().tables()).isLessThan(4);
    }
}

package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.SyncReply;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that dead values leave the disk without a purge boundary, and at a bounded cost. */
class GarbageTest {

    private static final int LARGE_KEYS = 60;
    private static final byte[] LARGE = new byte[100_000];
    private static final long EXPIRY = 1_000_000;

    /** Size of the smallest SSTable file. */
    private static final long MIN_TABLE_BYTES = 2 << 20;

    private SeededStore bench = new SeededStore(StoreSettings.of(1, slot -> 0));
    private long lastMillis = 1;

    GarbageTest() throws IOException {}

    enum Removal {
        DELETE,
        SHRINK,
        EXPIRE,
        CLEAR,
        EVICT_BY_AGE,
        EVICT_BY_KEY
    }

    @ParameterizedTest
    @CsvSource({
        "DELETE,false",
        "DELETE,true",
        "SHRINK,false",
        "EXPIRE,false",
        "EXPIRE,true",
        "CLEAR,true",
        "EVICT_BY_AGE,false",
        "EVICT_BY_KEY,false"
    })
    void freesFewLargeValuesAmongManySmallOnes(Removal removal, boolean isRestarted) throws IOException {
        writeLargeKeys(() -> new Cell.Live(nextVersion(), EXPIRY, TypedValue.string(LARGE)));
        Version afterLarge = nextVersion();
        for (int i = 0; i < 1_000; i++) {
            bench.write(
                    key(LARGE_KEYS + i), new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(new byte[100])));
        }
        idle(3);
        assertThat(bench.store.counters().tableBytes()).isGreaterThan(LARGE_KEYS * (long) LARGE.length);

        Key rangeTombstone = RangeTombstone.key("cache", 0, Slots.COUNT - 1);
        switch (removal) {
            case DELETE -> writeLargeKeys(() -> new Cell.Tombstone(nextVersion()));
            case SHRINK ->
                writeLargeKeys(() -> new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(new byte[10])));
            case EVICT_BY_KEY ->
                writeLargeKeys(() ->
                        new Cell.Live(nextVersion(), Cell.evictionTombstoneExpiry(afterLarge), TypedValue.EVICTED));
            case CLEAR -> bench.write(rangeTombstone, RangeTombstone.cell(afterLarge));
            case EVICT_BY_AGE -> bench.write(rangeTombstone, RangeTombstone.evicting(afterLarge.timestamp()));
            case EXPIRE -> {}
        }
        List<Digest> before = digests();
        if (isRestarted) {
            bench.powerCut();
        }
        bench.store.setExpiryCutoff(() -> removal == Removal.EXPIRE ? EXPIRY + 1 : EXPIRY);
        idle(10);

        assertThat(bench.store.counters().tableBytes()).isEqualTo(MIN_TABLE_BYTES);
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isOne();
        bench.powerCut();
        assertThat(digests()).isEqualTo(before);
    }

    @Test
    void stubBehavesLikeTheExpiredValueUntilItIsPurged() throws IOException {
        Cell older = new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(new byte[1]));
        Cell original = new Cell.Live(nextVersion(), EXPIRY, TypedValue.string(LARGE));
        writeLargeKeys(() -> original);
        bench.store.setExpiryCutoff(() -> EXPIRY + 1);
        idle(3);
        bench.raise(EXPIRY);
        bench.purge();
        bench.powerCut();
        bench.write(key(0), older);

        assertThat(bench.scanAll()).hasSize(LARGE_KEYS).allSatisfy(entry -> {
            assertThat(Cell.visible(entry.cell(), 0)).isNull();
            assertThat(Cell.compare(entry.cell(), original)).isZero();
            assertThat(SyncReply.Head.of(entry).liveUntilMillis()).isEqualTo(EXPIRY);
        });
        bench.raise(EXPIRY + 1);
        assertThat(bench.read(key(0))).isEqualTo(ReadOutcome.Found.NOTHING);
    }

    @Test
    void toleratesLittleGarbageAndOverwritesOfEqualSize() {
        writeLargeKeys(() -> new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(LARGE)));
        idle(2);
        for (int i = 0; i < LARGE_KEYS / 4; i++) {
            bench.write(key(i), new Cell.Tombstone(nextVersion()));
        }
        idle(10);
        long flushes = bench.store.counters().get(StoreCounter.FLUSHES);
        for (int i = LARGE_KEYS / 2; i < LARGE_KEYS; i++) {
            bench.write(key(i), new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(LARGE)));
        }
        idle(10);

        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isZero();
        assertThat(bench.store.counters().get(StoreCounter.FLUSHES)).isEqualTo(flushes);
    }

    @Test
    void retriesAfterFullDisk() {
        writeLargeKeys(() -> new Cell.Live(nextVersion(), EXPIRY, TypedValue.string(LARGE)));
        idle(2);
        bench.store.setExpiryCutoff(() -> EXPIRY + 1);
        bench.faults.fill("tables");
        idle(1);
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isZero();
        bench.faults.fill(null);
        idle(1);

        assertThat(bench.store.counters().tableBytes()).isEqualTo(MIN_TABLE_BYTES);
    }

    @Test
    @Tag("slow")
    void addsLittleWriteAmplificationUnderRandomOverwrites() throws IOException {
        long sizeTieredOnly = bytesWrittenByOverwrites(0);
        long withChecks = bytesWrittenByOverwrites(1);

        assertThat(withChecks).isLessThan(sizeTieredOnly * 3 / 2);
    }

    /** Writes 80 MB to 20 MB of keys. Garbage is checked only if time passes. */
    private long bytesWrittenByOverwrites(int minutesPerRound) throws IOException {
        bench = new SeededStore(new StoreSettings(
                1,
                slot -> 0,
                4 << 20,
                1 << 20,
                1 << 20,
                16,
                Duration.ofMillis(100),
                1 << 20,
                0,
                StoreSettings.DEFAULT_PURGE_INTERVAL));
        Random random = new Random(1);
        byte[] value = new byte[20_000];
        for (int i = 0; i < 4_000; i++) {
            bench.write(
                    key(i < 1_000 ? i : random.nextInt(1_000)),
                    new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(value)));
            idle(i % 100 == 0 ? minutesPerRound : 0);
        }
        return bench.faults.tableBytesWritten();
    }

    @Test
    void deletesEvictedSsTableWithinASecond() {
        writeLargeKeys(() -> new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(LARGE)));
        idle(3);
        assertThat(bench.store.counters().tables()).isOne();

        bench.write(
                RangeTombstone.key("cache", 0, Slots.COUNT - 1),
                RangeTombstone.evicting(nextVersion().timestamp()));
        bench.threads.runUntilIdle();
        bench.threads.advance(Duration.ofSeconds(1));
        bench.threads.runUntilIdle();

        assertThat(bench.store.counters().tables()).isZero();
    }

    private void writeLargeKeys(Supplier<Cell> cells) {
        for (int i = 0; i < LARGE_KEYS; i++) {
            bench.write(key(i), cells.get());
        }
    }

    private List<Digest> digests() {
        List<Digest> digests = new ArrayList<>();
        for (int i = 0; i < LARGE_KEYS + 1_000; i++) {
            digests.add(Digest.of(Objects.requireNonNull(((ReadOutcome.Found) bench.read(key(i))).cell())));
        }
        return digests;
    }

    private void idle(int minutes) {
        bench.threads.runUntilIdle();
        for (int i = 0; i < minutes; i++) {
            bench.threads.advance(Duration.ofMinutes(1));
            bench.threads.runUntilIdle();
        }
    }

    private Version nextVersion() {
        return new Version(Version.before(++lastMillis).timestamp(), new NodeId(1, 1));
    }

    private static Key key(int number) {
        return Key.of("cache", "key" + number);
    }
}

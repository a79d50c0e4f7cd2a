package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Storage;
import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.cluster.message.SyncReply.KeySetDigest;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.scan.SteppedScan;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.KeyKind;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks incremental key counts against the stored cells. */
class LiveKeyCountsTest {

    private static final int LAST_SLOT = 15;
    private static final List<Key> KEYS = IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> Key.of("cache", "key" + i))
            .filter(key -> key.slot() <= LAST_SLOT)
            .limit(40)
            .toList();

    private final TreeMap<Key, Cell> cells = new TreeMap<>();
    private final List<Runnable> tasks = new ArrayList<>();
    private final Random random = new Random(1);
    private final SteppedScan steps = new SteppedScan(this::scan, tasks::add);
    private final LiveKeyCounts counts = new LiveKeyCounts(new CacheScan(
            steps,
            (cache, slots, after, limit, callback) -> scan(slots.first(), slots.last(), after, limit, callback),
            new Clock() {
                @Override
                public long monotonicNanos() {
                    return 0;
                }

                @Override
                public long wallMillis() {
                    return 0;
                }
            }));
    private int scans;
    private @Nullable KeySetDigest result;

    @Test
    void matchesStoredCellsWhileWritesInterleaveWithScans() {
        for (int step = 0; step < 20_000; step++) {
            long now = 100L + step / 20 + random.nextInt(5);
            Key key = KEYS.get(random.nextInt(KEYS.size()));
            switch (random.nextInt(16)) {
                case 0 -> write(key, new Cell.Tombstone(Version.ZERO));
                case 1 -> write(key, value(Cell.NEVER));
                case 2 -> write(key, value(now + random.nextInt(-10, 30)));
                case 3 -> {
                    cells.put(key, value(Cell.NEVER));
                    counts.overwritten(key, value(Cell.NEVER), true);
                }
                case 4 -> {
                    cells.remove(key);
                    counts.changed(key.slot(), key.slot());
                }
                case 5 -> counts.count(Rings.THREE, request("cache", now), List.of(0), () -> true, (end, live) -> {});
                case 6 -> assertThat(count("cache", now)).isEqualTo(expected(now));
                default -> runOneTask();
            }
        }
    }

    @Test
    void scansOnlyTheSlotOfAnExpiredValue() {
        count("cache", 1);
        scans = 0;
        KEYS.forEach(key -> write(key, value(Cell.NEVER)));
        write(KEYS.getFirst(), value(10));
        assertThat(count("cache", 9)).isEqualTo(expected(9));
        assertThat(scans).isZero();
        assertThat(count("cache", 10)).isEqualTo(expected(10));
        assertThat(scans).isBetween(1, 3);
    }

    @Test
    void omitsEvictionTombstonesInternalRecordsAndOtherCaches() {
        count("cache", 1);
        write(KEYS.getFirst(), value(-5));
        write(Key.inSlot("cache", KeyKind.TAG, 0, "internal"), value(Cell.NEVER));
        write(new Key("other", KEYS.getFirst().bytes()), value(Cell.NEVER));
        assertThat(count("cache", 1)).isEqualTo(new KeySetDigest(0, 0));
        counts.changed(0, LAST_SLOT);
        assertThat(count("cache", 1)).isEqualTo(new KeySetDigest(0, 0));
    }

    @Test
    void hasNoCountWhileAKeyIsLockedOrHasTags() {
        for (TypedValue.Kind kind : List.of(TypedValue.Kind.LOCK, TypedValue.Kind.TAG_ENVELOPE)) {
            write(KEYS.getFirst(), new Cell.Live(Version.ZERO, Cell.NEVER, new TypedValue(kind, new byte[0])));
            assertThat(count("cache", 1)).isNull();
            write(KEYS.getFirst(), value(Cell.NEVER));
            assertThat(count("cache", 1)).isEqualTo(expected(1));
        }
    }

    @Test
    void spreadsLongScanOverSeveralRequests() {
        Cell large = new Cell.Live(
                Version.ZERO, Cell.NEVER, TypedValue.string(new byte[(int) LiveKeyCounts.MAX_SCANNED_BYTES / 32]));
        KEYS.forEach(key -> write(key, large));
        assertThat(count("cache", 1)).isNull();
        assertThat(count("cache", 1)).isEqualTo(expected(1));
    }

    @Test
    void forgetsLeastRecentlyCountedCache() {
        for (int i = 0; i <= LiveKeyCounts.MAX_CACHES; i++) {
            count("cache" + i, 1);
        }
        scans = 0;
        count("cache1", 1);
        assertThat(scans).isZero();
        count("cache0", 1);
        assertThat(scans).isOne();
    }

    private static Cell value(long expiresAtMillis) {
        return new Cell.Live(Version.ZERO, expiresAtMillis, TypedValue.string(new byte[0]));
    }

    private void write(Key key, Cell cell) {
        counts.changed(key, cells.put(key, cell), cell);
    }

    private KeySetDigest expected(long now) {
        List<Key> live = KEYS.stream()
                .filter(key -> Cell.visible(cells.get(key), now) != null)
                .toList();
        return new KeySetDigest(
                live.size(), live.stream().mapToLong(KeyHash::of).sum());
    }

    private static SyncRequest.CountKeys request(String cache, long now) {
        return new SyncRequest.CountKeys(1, 1, 0, List.of(0), cache, 0, LAST_SLOT, now);
    }

    private @Nullable KeySetDigest count(String cache, long now) {
        result = new KeySetDigest(-1, 0);
        counts.count(Rings.THREE, request(cache, now), List.of(0), () -> true, (end, live) -> {
            result = live.getFirst().orElse(null);
        });
        while (!tasks.isEmpty()) {
            runOneTask();
        }
        return result;
    }

    private void runOneTask() {
        if (!tasks.isEmpty()) {
            tasks.remove(random.nextInt(tasks.size())).run();
        }
    }

    private void scan(int first, int last, @Nullable Key after, int limit, Consumer<Storage.ScanOutcome> callback) {
        scans++;
        int size = Math.min(limit, 3);
        tasks.add(() -> {
            Map<Key, Cell> rest = after == null ? cells : cells.tailMap(after, false);
            List<KeyedCell> page = rest.entrySet().stream()
                    .map(entry -> new KeyedCell(entry.getKey(), entry.getValue()))
                    .filter(entry -> entry.key().slot() >= first && entry.key().slot() <= last)
                    .limit(size)
                    .toList();
            callback.accept(new Storage.ScanOutcome.CellPage(page, page.size() == size));
        });
    }
}

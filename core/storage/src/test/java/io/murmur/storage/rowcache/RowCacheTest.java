package io.murmur.storage.rowcache;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.AccessCounters;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RowCacheTest {

    private static final long LARGE_CAPACITY = 1L << 30;

    private long timestamp = 1L << 40;

    @Test
    void returnsCellsUnchanged() {
        RowCache cache = new RowCache(LARGE_CAPACITY, new PackedCells());
        Map<Key, Cell> put = new HashMap<>();
        put.put(Key.of("default", ""), live(0));
        put.put(Key.of("default", "a"), live(100));
        put.put(Key.of("other", "a"), live(101));
        put.put(Key.of("default", "large"), live(100_000));
        put.put(new Key("default", new byte[Limits.KEY_CEILING_BYTES]), live(7));
        put.put(Key.of("default", "dead"), new Cell.Tombstone(version(1)));
        put.put(
                Key.of("default", "expires"),
                new Cell.Live(version(2), 1234567890123L, TypedValue.string(new byte[] {1, 2, 3})));
        put.put(
                Key.of("default", "newest"),
                new Cell.Live(new Version(-1, new NodeId(-1, 5)), 5, TypedValue.string(new byte[2048])));

        put.forEach(cache::put);

        put.forEach((key, cell) -> assertThat(cache.get(key)).isEqualTo(cell));
        assertThat(cache.get(Key.of("third", "a"))).isNull();
        assertThat(cache.get(Key.of("default", "b"))).isNull();
        assertThat(cache.size()).isEqualTo(put.size());
    }

    /** Covers cells that are overwritten in place, replaced, or too large to cache. */
    @RepeatedTest(20)
    void neverReturnsStaleCell(RepetitionInfo repetition) {
        int number = repetition.getCurrentRepetition();
        Random random = new Random(number);
        RowCache cache = new RowCache(20_000L << number % 8, new PackedCells());
        int keys = 1 << (4 + number % 10);
        int largest = 1 << (3 + 5 * number % 13);
        Map<Key, Cell> last = new HashMap<>();
        int found = 0;
        for (int step = 0; step < 20_000; step++) {
            Key key = Key.of(random.nextInt(10) == 0 ? "other" : "default", "key" + random.nextInt(keys));
            if (random.nextInt(3) == 0) {
                Cell cell = random.nextInt(10) == 0 ? new Cell.Tombstone(version(3)) : anyLive(random, largest);
                last.put(key, cell);
                cache.put(key, cell);
            } else {
                Cell cell = cache.get(key);
                if (cell != null) {
                    assertThat(cell).isEqualTo(last.get(key));
                    assertThat(cache.versionBound(key)).isEqualTo(cell.version());
                    found++;
                }
            }
        }
        assertThat(found).isPositive();
    }

    /** Superseded rows count towards the limit, so overwrites cannot exceed it. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 1_000, 100_000, 1_000_000})
    void staysWithinSizeLimit(int bytes) {
        RowCache cache = new RowCache(bytes, new PackedCells());
        Random random = new Random(bytes);
        for (int step = 0; step < 50_000; step++) {
            cache.put(number(random.nextInt(5_000)), anyLive(random, 1 << random.nextInt(14)));
            cache.get(number(random.nextInt(100)));
            assertThat(cache.bytes()).isLessThanOrEqualTo(bytes);
        }
        assertThat(cache.size() > 0).isEqualTo(bytes >= 1_000);
        long held = 0;
        for (int i = 0; i < 5_000; i++) {
            Cell cell = cache.get(number(i));
            held += cell == null
                    ? 0
                    : number(i).bytes().length + ((Cell.Live) cell).value().length();
        }
        assertThat(cache.bytes()).isGreaterThanOrEqualTo(held);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 20_000})
    void reclaimsSupersededRowsLongBeforeItIsFull(int maxValueBytes) {
        RowCache cache = new RowCache(LARGE_CAPACITY, new PackedCells());
        Random random = new Random(1);
        Map<Key, Cell> last = new HashMap<>();
        cache.put(number(-1), live(10));
        for (int use = 0; use < AccessCounters.MAX_USES; use++) {
            cache.get(number(-1));
        }
        for (int step = 0; step < 20_000; step++) {
            Key key = number(random.nextInt(100));
            Cell cell = live(random.nextInt(maxValueBytes));
            last.put(key, cell);
            cache.put(key, cell);
        }

        assertThat(cache.bytes()).isLessThan(3 << 20);
        assertThat(cache.uses(number(-1)).uses()).isEqualTo(AccessCounters.MAX_USES);
        last.forEach((key, cell) -> assertThat(cache.get(key)).isEqualTo(cell));
    }

    @Test
    void hotValueStillCountsAsUsedAfterPromotion() {
        RowCache cache = new RowCache(100_000, new PackedCells());
        cache.put(number(0), live(100));
        cache.setUses(new AccessCounters.AccessCount(number(0), AccessCounters.MAX_USES, false));

        for (int i = 1; i < 2_000; i++) {
            cache.put(number(i), live(100));
        }

        assertThat(cache.uses(number(0))).isEqualTo(new AccessCounters.AccessCount(number(0), 1, true));
    }

    @Test
    void repeatedOverwritesEvictNothing() {
        assertOverwritesEvictNothing(100_000);
    }

    @Test
    @Tag("soak")
    void millionOverwritesEvictNothing() {
        assertOverwritesEvictNothing(1_000_000);
    }

    private void assertOverwritesEvictNothing(int writes) {
        RowCache cache = new RowCache(1_000_000, new PackedCells());
        for (int i = 0; i < 1_000; i++) {
            cache.put(number(i), live(100));
        }
        Random random = new Random(1);
        for (int step = 0; step < writes; step++) {
            cache.put(number(0), live(90 + random.nextInt(20)));
        }
        for (int i = 0; i < 1_000; i++) {
            assertThat(cache.get(number(i))).isNotNull();
        }
    }

    @Test
    @Tag("slow")
    void retainsAllCellsWithinCapacity() {
        RowCache cache = new RowCache(LARGE_CAPACITY, new PackedCells());
        int keys = 300_000;
        for (int i = 0; i < keys; i++) {
            cache.put(number(i), new Cell.Live(version(1L << 32 | i), Cell.NEVER, TypedValue.string(new byte[8])));
        }
        assertThat(cache.size()).isEqualTo(keys);
        for (int i = 0; i < keys; i++) {
            assertThat(cache.get(number(i)))
                    .isEqualTo(new Cell.Live(version(1L << 32 | i), Cell.NEVER, TypedValue.string(new byte[8])));
        }
    }

    /** Hash flooding must not evict unrelated keys. */
    @Test
    void collidingKeysEvictOnlyEachOther() {
        RowCache cache = new RowCache(LARGE_CAPACITY, new PackedCells());
        for (int i = 0; i < 10_000; i++) {
            cache.put(number(i), live(10));
        }
        List<Key> colliding = RowCacheIndexTest.collidingKeys();
        assertThat(colliding)
                .extracting(Key::hashCode)
                .containsOnly(colliding.get(0).hashCode());
        Map<Key, Cell> last = new HashMap<>();
        for (Key key : colliding) {
            Cell cell = live(10);
            last.put(key, cell);
            cache.put(key, cell);
        }

        assertThat(colliding.stream().filter(key -> cache.get(key) != null).count())
                .isBetween(8L, 16L);
        for (Key key : colliding) {
            assertThat(cache.get(key)).isIn(null, last.get(key));
        }
        long others = 0;
        for (int i = 0; i < 10_000; i++) {
            others += cache.get(number(i)) == null ? 0 : 1;
        }
        assertThat(others).isGreaterThanOrEqualTo(10_000 - 16);
    }

    /** In S3-FIFO, keys requested only once are evicted from the small queue. */
    @Test
    void scanDoesNotEvictHotKeys() {
        RowCache cache = new RowCache(200_000, new PackedCells());
        List<Key> used = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            used.add(number(i));
        }
        for (int round = 0; round < 20; round++) {
            used.forEach(key -> getOrLoad(cache, key));
        }

        int misses = 0;
        for (int i = 0; i < 100_000; i++) {
            getOrLoad(cache, number(1_000 + i));
            if (i % 10 == 0) {
                misses += getOrLoad(cache, used.get(i / 10 % used.size())) ? 0 : 1;
            }
        }

        assertThat(misses).isZero();
    }

    @Test
    void recentlyEvictedKeyEntersMainQueue() {
        RowCache cache = new RowCache(200_000, new PackedCells());
        for (int i = 0; i < 5_000; i++) {
            getOrLoad(cache, number(i));
        }
        Key key = number(3_000);
        assertThat(cache.get(key)).isNull();
        getOrLoad(cache, key);

        // Enough inserts to evict the key again if it were in the small queue.
        for (int i = 10_000; i < 12_000; i++) {
            getOrLoad(cache, number(i));
        }

        assertThat(cache.get(key)).isNotNull();
    }

    @Test
    void inPlaceOverwriteKeepsUseCount() {
        RowCache cache = new RowCache(200_000, new PackedCells());
        List<Key> used = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            used.add(number(i));
            getOrLoad(cache, used.get(i));
            cache.get(used.get(i));
            cache.put(used.get(i), live(99));
        }
        for (int i = 1_000; i < 5_000; i++) {
            getOrLoad(cache, number(i));
        }

        used.forEach(key -> assertThat(cache.get(key)).isNotNull());
    }

    @Test
    void prefetchDoesNotCountAsUse() {
        RowCache cache = new RowCache(200_000, new PackedCells());
        cache.put(number(0), live(100));
        cache.prefetch(List.of(number(0), number(-7)), key -> {});
        cache.put(number(1), live(100));
        cache.get(number(1));
        for (int i = 1_000; i < 5_000; i++) {
            getOrLoad(cache, number(i));
        }

        assertThat(cache.get(number(0))).isNull();
        assertThat(cache.get(number(1))).isNotNull();
    }

    private boolean getOrLoad(RowCache cache, Key key) {
        if (cache.get(key) != null) {
            return true;
        }
        cache.put(key, live(100));
        return false;
    }

    private static Key number(int number) {
        return Key.of("default", "key" + number);
    }

    private static Version version(long timestamp) {
        return new Version(timestamp, new NodeId(1, timestamp % 3));
    }

    private Cell live(int bytes) {
        timestamp++;
        byte[] value = new byte[bytes];
        int period = Math.min(bytes, 256);
        for (int i = 0; i < period; i++) {
            value[i] = (byte) (timestamp * 31 + i);
        }
        for (int at = period; at < bytes; at += period) {
            System.arraycopy(value, 0, value, at, Math.min(period, bytes - at));
        }
        return new Cell.Live(version(timestamp), Cell.NEVER, TypedValue.string(value));
    }

    private Cell anyLive(Random random, int largest) {
        Cell.Live live = (Cell.Live) live(random.nextInt(largest));
        return random.nextBoolean() ? live : new Cell.Live(live.version(), random.nextLong(1L << 50), live.value());
    }
}

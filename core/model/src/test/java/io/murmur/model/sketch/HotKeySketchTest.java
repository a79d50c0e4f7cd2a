package io.murmur.model.sketch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.ring.Caches;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HotKeySketchTest {

    private static final long SECOND = 1_000_000_000;
    private static final List<Key> KEYS = IntStream.range(0, 50_000)
            .mapToObj(number -> Key.of("cache", "key-" + number))
            .toList();

    /** The monotonic clock overflows during each test. */
    private long nowNanos = Long.MAX_VALUE - SECOND;

    private final HotKeySketch sketch = new HotKeySketch(nowNanos);

    /** Reads keys at a constant rate, and returns the exact count of each. */
    private long[] read(int count, int perSecond, IntUnaryOperator keyOfAccess) {
        long[] counts = new long[KEYS.size()];
        for (int access = 0; access < count; access++) {
            int key = keyOfAccess.applyAsInt(access);
            counts[key]++;
            nowNanos += SECOND / perSecond;
            sketch.onAccess(KEYS.get(key), false, nowNanos);
        }
        return counts;
    }

    private static Map<String, Long> byKey(List<TopKeys.Sum> sums) {
        return sums.stream().collect(groupingBy(sum -> new String(sum.key(), UTF_8), summingLong(TopKeys.Sum::sum)));
    }

    private Map<String, Long> hot() {
        return byKey(sketch.snapshot(nowNanos).hot());
    }

    @Test
    void estimatesTheHottestKeysOfAZipfDistribution() {
        SplittableRandom random = new SplittableRandom(7);

        long[] exact = read(2_000_000, 100_000, access -> (int) Math.pow(KEYS.size(), random.nextDouble()));

        Map<String, Long> hot = hot();
        for (int rank = 1; rank <= 10; rank++) {
            assertThat(hot.get("key-" + rank)).isCloseTo(exact[rank], withinPercentage(20));
        }
        assertThat(sketch.snapshot(nowNanos).accesses()).isCloseTo(2_000_000L, withinPercentage(2));
        assertThat(sketch.snapshot(nowNanos).nanos()).isEqualTo(20 * SECOND);
    }

    @Test
    void periodicAccessesHideNoKey() {
        read(1_600_000, 200_000, access -> access % 16);

        assertThat(hot())
                .hasSize(16)
                .allSatisfy((key, sum) -> assertThat(sum).isCloseTo(100_000L, withinPercentage(15)));
    }

    @Test
    void uniformLoadHasNoHotKeys() {
        read(1_000_000, 1_000_000, access -> access % KEYS.size());

        assertThat(hot().values()).noneMatch(sum -> sum > 20);
    }

    @Test
    void samplesAFewThousandAccessesPerSecondAtAnyLoad() {
        for (int perSecond : new int[] {2_000_000, 50_000, 5000}) {
            int samples = 0;
            for (int access = 0; access < 2 * perSecond; access++) {
                nowNanos += SECOND / perSecond;
                samples += sketch.sampleAccess(nowNanos) > 0 && access >= perSecond ? 1 : 0;
            }
            assertThat(samples).as("at %d per second", perSecond).isBetween(1500, 4500);
        }
    }

    @Test
    void countsExactlyOnceALoadHasEnded() {
        read(500_000, 1_000_000, access -> 0);
        nowNanos += SECOND / 10;

        read(20, 100_000, access -> 1);
        read(1, 100_000, access -> 2);

        assertThat(hot()).contains(entry("key-1", 20L), entry("key-2", 1L));
    }

    @Test
    void forgetsKeysAfterTwoPeriods() {
        read(20, 100, access -> 0);
        sketch.onConflict(KEYS.get(0), nowNanos);
        nowNanos += HotKeySketch.PERIOD_NANOS;
        read(5, 100, access -> 1);
        assertThat(hot()).containsOnly(entry("key-0", 20L), entry("key-1", 5L));
        assertThat(byKey(sketch.snapshot(nowNanos).contended())).containsOnly(entry("key-0", 1L));

        nowNanos += HotKeySketch.PERIOD_NANOS;
        assertThat(hot()).containsOnly(entry("key-1", 5L));
        assertThat(sketch.snapshot(nowNanos).contended()).isEmpty();
        assertThat(sketch.snapshot(nowNanos).nanos()).isEqualTo(HotKeySketch.PERIOD_NANOS + SECOND / 4);

        read(5, 100, access -> 2);
        nowNanos += 2 * HotKeySketch.PERIOD_NANOS;
        assertThat(hot()).isEmpty();
        assertThat(sketch.snapshot(nowNanos).accesses()).isZero();
    }

    @Test
    void ignoresInternalRecords() {
        for (Key key : List.of(
                Key.of(SystemCache.of("cache"), "page"),
                Key.of("cache", KeyKind.TAG, "tag"),
                Key.of(Caches.FUNCTIONS, "library"),
                Key.of(Caches.LOCKS, "lock:report"))) {
            sketch.onAccess(key, true, nowNanos);
            sketch.onConflict(key, nowNanos);
        }

        assertThat(hot()).containsOnlyKeys("lock:report");
        assertThat(byKey(sketch.snapshot(nowNanos).contended())).containsOnlyKeys("lock:report");
    }
}

package io.murmur.model.sketch;

import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Estimates which keys were accessed most often through one event loop in the last 15 to 30 seconds, and which had the
 * most conflicts. An access that is not sampled allocates nothing and reads no clock. Confined to the event loop.
 *
 * <p>All times are readings of the node's monotonic clock in nanoseconds. They may be slightly out of order.
 */
public final class HotKeySketch {

    /** Events are counted in tables for the current and the previous period of this length. */
    static final long PERIOD_NANOS = Duration.ofSeconds(15).toNanos();

    /** Maximum number of keys that a snapshot takes from each table. */
    private static final int MAX_LISTED_KEYS = 256;

    /** With fewer samples, an estimate is mostly chance, and a key that was used once could appear to be hot. */
    private static final int MIN_SAMPLES = 4;

    /**
     * The estimated counts of a sketch. A key can occur once for each period, so add up its sums.
     *
     * @param nanos the length of the time that the counts cover
     * @param accesses the number of accesses to all keys
     */
    public record Snapshot(long nanos, long accesses, List<TopKeys.Sum> hot, List<TopKeys.Sum> contended) {}

    private static final class Period {
        private final TopKeys hot = new TopKeys();
        private final TopKeys contended = new TopKeys();
        private long accesses;
    }

    private final AdaptiveSampler accessSampler;
    private final AdaptiveSampler conflictSampler;
    private final long createdNanos;
    private long periodStartNanos;
    private Period current = new Period();
    private Period previous = new Period();

    public HotKeySketch(long nowNanos) {
        this.accessSampler = new AdaptiveSampler(nowNanos);
        this.conflictSampler = new AdaptiveSampler(nowNanos);
        this.createdNanos = nowNanos;
        this.periodStartNanos = nowNanos;
    }

    /** Records that a client has sent a request for a key. Ignores internal records. */
    public void onAccess(Key key, boolean isWrite, long nowNanos) {
        long weight = sampleAccess(nowNanos);
        if (weight > 0 && isApplicationKey(key)) {
            addSample(key.cache(), key.bytes(), isWrite, weight, nowNanos);
        }
    }

    /**
     * Decides whether to sample an access, for a caller that does not have the key at hand.
     *
     * @return the weight to pass to {@link #addSample}, or 0 if the access is skipped
     */
    public long sampleAccess(long nowNanos) {
        return accessSampler.next(nowNanos);
    }

    /** Counts {@code weight} accesses to a key. The array must not change afterwards. */
    public void addSample(String cache, byte[] key, boolean isWrite, long weight, long nowNanos) {
        advance(nowNanos);
        current.accesses += weight;
        current.hot.add(cache, key, weight, isWrite);
    }

    /** Records that an operation had to wait or retry because another one used the key. Ignores internal records. */
    public void onConflict(Key key, long nowNanos) {
        long weight = conflictSampler.next(nowNanos);
        if (weight > 0 && isApplicationKey(key)) {
            advance(nowNanos);
            current.contended.add(key.cache(), key.bytes(), weight, false);
        }
    }

    private static boolean isApplicationKey(Key key) {
        return key.isEntry() && (!Caches.isInternal(key.cache()) || key.cache().equals(Caches.LOCKS));
    }

    private void advance(long nowNanos) {
        if (nowNanos - periodStartNanos >= PERIOD_NANOS) {
            long periods = (nowNanos - periodStartNanos) / PERIOD_NANOS;
            previous = periods == 1 ? current : new Period();
            current = new Period();
            periodStartNanos += periods * PERIOD_NANOS;
        }
    }

    /** Returns the current estimates, which any thread may use. */
    public Snapshot snapshot(long nowNanos) {
        advance(nowNanos);
        return new Snapshot(
                Math.min(nowNanos - createdNanos, nowNanos - periodStartNanos + PERIOD_NANOS),
                previous.accesses + current.accesses,
                list(previous.hot, current.hot),
                list(previous.contended, current.contended));
    }

    private static List<TopKeys.Sum> list(TopKeys... tables) {
        return Stream.of(tables)
                .flatMap(table -> table.highestFirst()
                        .filter(key -> key.samples() >= MIN_SAMPLES || key.samples() == key.sum())
                        .limit(MAX_LISTED_KEYS))
                .toList();
    }
}

package io.murmur.jcache;

import java.util.concurrent.atomic.LongAdder;
import javax.cache.management.CacheStatisticsMXBean;

/** Counters of what callers of this process do with a cache, while that is counted. Times are in microseconds. */
final class CacheCounters implements CacheStatisticsMXBean {

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder puts = new LongAdder();
    private final LongAdder removals = new LongAdder();
    private final LongAdder getNanos = new LongAdder();
    private final LongAdder putNanos = new LongAdder();
    private final LongAdder removeNanos = new LongAdder();
    private volatile boolean isOn;

    void turn(boolean on) {
        isOn = on;
    }

    private void add(LongAdder to, long number) {
        if (isOn) {
            to.add(number);
        }
    }

    void found(boolean isHit) {
        add(isHit ? hits : misses, 1);
    }

    void put() {
        add(puts, 1);
    }

    void removed() {
        add(removals, 1);
    }

    void getSince(long startNanos) {
        add(getNanos, System.nanoTime() - startNanos);
    }

    void putSince(long startNanos) {
        add(putNanos, System.nanoTime() - startNanos);
    }

    void removeSince(long startNanos) {
        add(removeNanos, System.nanoTime() - startNanos);
    }

    @Override
    public void clear() {
        hits.reset();
        misses.reset();
        puts.reset();
        removals.reset();
        getNanos.reset();
        putNanos.reset();
        removeNanos.reset();
    }

    @Override
    public long getCacheHits() {
        return hits.sum();
    }

    @Override
    public float getCacheHitPercentage() {
        return percentage(hits.sum());
    }

    @Override
    public long getCacheMisses() {
        return misses.sum();
    }

    @Override
    public float getCacheMissPercentage() {
        return percentage(misses.sum());
    }

    private float percentage(long part) {
        long all = getCacheGets();
        return all == 0 ? 0 : 100f * part / all;
    }

    @Override
    public long getCacheGets() {
        return hits.sum() + misses.sum();
    }

    @Override
    public long getCachePuts() {
        return puts.sum();
    }

    @Override
    public long getCacheRemovals() {
        return removals.sum();
    }

    /** None of this process': the nodes evict, and count it. */
    @Override
    public long getCacheEvictions() {
        return 0;
    }

    @Override
    public float getAverageGetTime() {
        return average(getNanos, getCacheGets());
    }

    @Override
    public float getAveragePutTime() {
        return average(putNanos, puts.sum());
    }

    @Override
    public float getAverageRemoveTime() {
        return average(removeNanos, removals.sum());
    }

    private static float average(LongAdder nanos, long calls) {
        return calls == 0 ? 0 : nanos.sum() / 1000f / calls;
    }
}

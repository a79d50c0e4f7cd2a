package io.murmur.jcache;

import java.util.concurrent.atomic.LongAdder;
import javax.cache.management.CacheStatisticsMXBean;

/** The JCache statistics of one cache in this process, recorded only while enabled. Averages are in microseconds. */
final class CacheCounters implements CacheStatisticsMXBean {

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder puts = new LongAdder();
    private final LongAdder removals = new LongAdder();
    private final LongAdder getNanos = new LongAdder();
    private final LongAdder putNanos = new LongAdder();
    private final LongAdder removeNanos = new LongAdder();
    private volatile boolean isEnabled;

    void setEnabled(boolean on) {
        isEnabled = on;
    }

    private void add(LongAdder to, long number) {
        if (isEnabled) {
            to.add(number);
        }
    }

    void recordLookup(boolean isHit) {
        add(isHit ? hits : misses, 1);
    }

    void recordPut() {
        add(puts, 1);
    }

    void recordRemoval() {
        add(removals, 1);
    }

    void recordGetTime(long startNanos) {
        add(getNanos, System.nanoTime() - startNanos);
    }

    void recordPutTime(long startNanos) {
        add(putNanos, System.nanoTime() - startNanos);
    }

    void recordRemoveTime(long startNanos) {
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

    /** Returns 0, because evictions happen and are counted on the nodes. */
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

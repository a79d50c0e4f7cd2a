package io.murmur.client.internal.loading;

import io.murmur.client.LoadingStats;
import java.util.concurrent.atomic.LongAdder;

/** Accumulates the {@link LoadingStats} of one cache. Thread-safe. */
final class StatsCounter {

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongAdder loads = new LongAdder();
    private final LongAdder failedLoads = new LongAdder();
    private final LongAdder puts = new LongAdder();
    private final LongAdder deletes = new LongAdder();

    void recordLookup(boolean isHit) {
        (isHit ? hits : misses).increment();
    }

    void recordLoad(boolean isSuccess) {
        (isSuccess ? loads : failedLoads).increment();
    }

    void recordPut() {
        puts.increment();
    }

    void recordDelete() {
        deletes.increment();
    }

    LoadingStats snapshot() {
        return new DefaultLoadingStats(
                hits.sum(), misses.sum(), loads.sum(), failedLoads.sum(), puts.sum(), deletes.sum());
    }
}

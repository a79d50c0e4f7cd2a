package io.murmur.storage;

import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Flushes large memtables when writes pause. Their cells are also in the row cache, so a read-only workload would
 * otherwise keep them in memory twice. It also shortens log replay at startup, and frees the log's disk space.
 */
final class IdleFlush {

    /** A smaller memtable is not worth an SSTable. */
    static final long MIN_BYTES = 4 << 20;

    static final Duration IDLE_TIME = Duration.ofSeconds(5);

    private final List<ShardStore> shards;
    private final StoreThreads threads;
    private final StoreCounters counters;
    private final Runnable onFlushed;
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    IdleFlush(List<ShardStore> shards, StoreThreads threads, StoreCounters counters, Runnable onFlushed) {
        this.shards = shards;
        this.threads = threads;
        this.counters = counters;
        this.onFlushed = onFlushed;
    }

    /** Records a write to a shard. Thread-safe. */
    void onWrite(ShardStore shard) {
        if (shard.memtableBytes() >= MIN_BYTES && !isWaiting.getAndSet(true)) {
            threads.runOnShard(0, this::awaitIdle);
        }
    }

    private void awaitIdle() {
        long writes = counters.get(StoreCounter.WRITES);
        threads.timers().after(IDLE_TIME, () -> {
            if (counters.get(StoreCounter.WRITES) == writes) {
                flush();
            } else {
                awaitIdle();
            }
        });
    }

    private void flush() {
        isWaiting.set(false);
        for (int index = 0; index < shards.size(); index++) {
            ShardStore shard = shards.get(index);
            if (shard.memtableBytes() >= MIN_BYTES) {
                threads.runOnShard(index, () -> shard.flushOlderThan(Long.MAX_VALUE, onFlushed));
            }
        }
    }
}

package io.murmur.storage;

import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Flush of large memtables when nothing has been written for a while. Their cells are in the row cache as well, so a node that has been filled would hold them twice for
 * as long as it is only read; and a start replays less.
 */
final class IdleFlush {

    /** A smaller memtable is not worth a table. */
    static final long MIN_BYTES = 4 << 20;

    static final Duration QUIET = Duration.ofSeconds(5);

    private final List<ShardStore> shards;
    private final StoreThreads threads;
    private final StoreCounters counters;
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    IdleFlush(List<ShardStore> shards, StoreThreads threads, StoreCounters counters) {
        this.shards = shards;
        this.threads = threads;
        this.counters = counters;
    }

    /** Takes note that a shard has been written to. From any thread. */
    void written(ShardStore shard) {
        if (shard.memoryBytes() >= MIN_BYTES && !isWaiting.getAndSet(true)) {
            threads.toShard(0, this::awaitQuiet);
        }
    }

    private void awaitQuiet() {
        long writes = counters.writes();
        threads.timers().after(QUIET, () -> {
            if (counters.writes() == writes) {
                flush();
            } else {
                awaitQuiet();
            }
        });
    }

    private void flush() {
        isWaiting.set(false);
        for (int index = 0; index < shards.size(); index++) {
            ShardStore shard = shards.get(index);
            if (shard.memoryBytes() >= MIN_BYTES) {
                threads.toShard(index, () -> shard.flushOlderThan(Long.MAX_VALUE, () -> {}));
            }
        }
    }
}

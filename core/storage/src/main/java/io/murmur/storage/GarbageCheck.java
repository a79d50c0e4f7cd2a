package io.murmur.storage;

import io.murmur.storage.compaction.CompactionStrategy;
import io.murmur.storage.compaction.Garbage;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Periodically checks the SSTables for {@link Garbage}, so that even an idle node frees disk space. First flushes the
 * memtables that delete much data: tombstones are small, and might never fill a memtable. Thread-safe.
 */
final class GarbageCheck {

    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private final List<ShardStore> shards;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final Garbage garbage;
    private final CompactionStrategy compactions;
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    GarbageCheck(
            List<ShardStore> shards,
            StoreThreads threads,
            BackgroundJobs jobs,
            Garbage garbage,
            CompactionStrategy compactions) {
        this.shards = shards;
        this.threads = threads;
        this.jobs = jobs;
        this.garbage = garbage;
        this.compactions = compactions;
    }

    /** Schedules the next check, unless the store is nearly empty. Call it at startup and after each flush. */
    void schedule() {
        if (garbage.isWorthChecking() && !isScheduled.getAndSet(true)) {
            threads.runOnShard(0, () -> threads.timers().after(INTERVAL, this::check));
        }
    }

    private void check() {
        if (jobs.isClosing()) {
            return;
        }
        threads.runOnEachShard(shards, this::flushIfWorthwhile, compactions::checkGarbage);
        isScheduled.set(false);
        schedule();
    }

    private void flushIfWorthwhile(ShardStore shard, Runnable callback) {
        if (garbage.isWorthFlushing(shard::unflushedCell, shards.size())) {
            shard.flushOlderThan(Long.MAX_VALUE, callback);
        } else {
            callback.run();
        }
    }
}

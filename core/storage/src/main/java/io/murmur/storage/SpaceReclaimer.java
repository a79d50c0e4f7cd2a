package io.murmur.storage;

import io.murmur.storage.compaction.CompactionStrategy;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Frees disk space in rounds while it is below the floor. A round flushes the memtables, deletes the commit log's old
 * segments and compacts garbage. Nothing else would do so soon, because removals are too small to fill a memtable.
 */
final class SpaceReclaimer {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final DiskSpace space;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final PurgeCycle purgeCycle;
    private final CompactionStrategy compactions;
    private final StoreCounters counters;
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /** The number of bytes logged before the last flush. Confined to shard 0's thread, as is the next field. */
    private long flushedLogBytes = -1;

    private boolean isFlushing;

    SpaceReclaimer(
            DiskSpace space,
            StoreThreads threads,
            BackgroundJobs jobs,
            PurgeCycle purgeCycle,
            CompactionStrategy compactions,
            StoreCounters counters) {
        this.space = space;
        this.threads = threads;
        this.jobs = jobs;
        this.purgeCycle = purgeCycle;
        this.compactions = compactions;
        this.counters = counters;
    }

    /** Schedules a round, unless one is scheduled already. Thread-safe. */
    void schedule() {
        if (!isScheduled.getAndSet(true)) {
            threads.runOnShard(0, () -> threads.timers().after(INTERVAL, this::run));
        }
    }

    private void run() {
        isScheduled.set(false);
        if (jobs.isClosing()) {
            return;
        }
        long logBytes = counters.get(StoreCounter.LOG_BYTES);
        if (logBytes != flushedLogBytes && !isFlushing) {
            flushedLogBytes = logBytes;
            isFlushing = true;
            purgeCycle.runNow(() -> {
                isFlushing = false;
                compactions.checkGarbage();
            });
        } else {
            compactions.checkGarbage();
        }
        threads.log().execute(this::measure);
    }

    /** Measures the free space, which schedules a round if it is below the floor. Performs blocking I/O. */
    void measure() {
        try {
            space.measure();
        } catch (IOException ignored) {
            // The next write measures again, and reports the failure.
        }
    }
}

package io.murmur.storage.compaction;

import io.murmur.storage.memtable.Memtable;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a shard's frozen memtables to SSTables in the background, one at a time and oldest first. Retries a failed
 * flush after one second. Call it only on the shard's thread.
 */
public final class Flush {

    private static final Logger LOG = LoggerFactory.getLogger(Flush.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final int shard;
    private final Memtables memtables;
    private final SsTableSet tables;
    private final RangeTombstoneIndex clears;
    private final SlotMetadata slotMetadata;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final StoreCounters counters;
    private final List<Waiter> waiters = new ArrayList<>();
    private boolean running;
    private boolean isAwaitingRetry;

    public Flush(
            int shard,
            Memtables memtables,
            SsTableSet tables,
            RangeTombstoneIndex clears,
            SlotMetadata slotMetadata,
            StoreThreads threads,
            BackgroundJobs jobs,
            StoreCounters counters) {
        this.shard = shard;
        this.memtables = memtables;
        this.tables = tables;
        this.clears = clears;
        this.slotMetadata = slotMetadata;
        this.threads = threads;
        this.jobs = jobs;
        this.counters = counters;
    }

    /** A callback that waits for the flush count to reach a target. */
    private record Waiter(long flushCount, Runnable callback) {}

    /** Calls back once all currently frozen memtables have been flushed. */
    public void whenFlushed(Runnable callback) {
        if (memtables.frozen() == 0) {
            callback.run();
        } else {
            waiters.add(new Waiter(memtables.flushCount() + memtables.frozen(), callback));
        }
    }

    private void notifyWaiters() {
        List<Waiter> done = waiters.stream()
                .filter(waiter -> waiter.flushCount <= memtables.flushCount())
                .toList();
        waiters.removeAll(done);
        done.forEach(waiter -> waiter.callback.run());
    }

    /** Starts a flush if a memtable is frozen and no flush is running. */
    public void startIfNeeded(Runnable onFlushed) {
        Memtable oldest = memtables.oldestFrozen();
        if (running || oldest == null || isAwaitingRetry || !jobs.tryStart()) {
            return;
        }
        running = true;
        threads.background().execute(() -> {
            IOException failure = null;
            try {
                tables.replace(List.of(), write(oldest));
            } catch (IOException e) {
                failure = e;
            } finally {
                jobs.finish();
            }
            IOException error = failure;
            threads.runOnShard(shard, () -> finish(oldest, error, onFlushed));
        });
    }

    private void finish(Memtable table, @Nullable IOException failure, Runnable onFlushed) {
        running = false;
        if (failure == null) {
            counters.increment(StoreCounter.FLUSHES);
            memtables.drop(table);
            onFlushed.run();
            notifyWaiters();
            startIfNeeded(onFlushed);
        } else {
            LOG.warn("memtable flush failed; retrying in 1 s: {}", failure.toString());
            isAwaitingRetry = true;
            threads.runOnShard(
                    0,
                    () -> threads.timers()
                            .after(
                                    RETRY_DELAY,
                                    () -> threads.runOnShard(shard, () -> {
                                        isAwaitingRetry = false;
                                        startIfNeeded(onFlushed);
                                    })));
        }
    }

    /** Flushes the oldest frozen memtable on the calling thread, to bound memory during recovery. */
    public void flushBlocking() {
        Memtable oldest = memtables.oldestFrozen();
        if (oldest == null) {
            return;
        }
        try {
            tables.replace(List.of(), write(oldest));
            counters.increment(StoreCounter.FLUSHES);
            memtables.drop(oldest);
        } catch (IOException e) {
            LOG.warn("memtable flush failed during startup; retrying later: {}", e.toString());
        }
    }

    /** Writes a memtable as an SSTable. Returns none if all its cells have been cleared. */
    private List<SsTable> write(Memtable memtable) throws IOException {
        slotMetadata.writeIfLowered();
        SsTableWriter writer = new SsTableWriter(
                tables.disk(),
                tables.nextNumber(),
                new SsTableWriter.SizeEstimate(memtable.size(), memtable.bytes(), memtable.largestCellBytes()));
        boolean written = false;
        try {
            memtable.forEach((key, cell) -> {
                if (!clears.hides(key, cell)) {
                    writer.add(key, cell);
                }
            });
            if (writer.entries() == 0) {
                return List.of();
            }
            SsTable table = writer.finish();
            written = true;
            return List.of(table);
        } finally {
            if (!written) {
                writer.abandon();
            }
        }
    }
}

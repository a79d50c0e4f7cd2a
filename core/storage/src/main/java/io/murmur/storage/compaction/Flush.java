package io.murmur.storage.compaction;

import io.murmur.cluster.Storage.Entry;
import io.murmur.storage.memtable.Memtable;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flush of a shard's frozen memtables into tables: the oldest first, one at a time, in the background. One that fails is tried again
 * after a second. On the shard's thread, but for the writing.
 */
public final class Flush {

    private static final Logger LOG = LoggerFactory.getLogger(Flush.class);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final int shard;
    private final Memtables memory;
    private final SsTableSet tables;
    private final Clears clears;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final StoreCounters counters;
    private final List<Awaited> awaited = new ArrayList<>();
    private boolean running;
    private boolean pausing;

    public Flush(
            int shard,
            Memtables memory,
            SsTableSet tables,
            Clears clears,
            StoreThreads threads,
            BackgroundJobs jobs,
            StoreCounters counters) {
        this.shard = shard;
        this.memory = memory;
        this.tables = tables;
        this.clears = clears;
        this.threads = threads;
        this.jobs = jobs;
        this.counters = counters;
    }

    /** Somebody who waits until so many memtables have become tables. */
    private record Awaited(long drops, Runnable then) {}

    /** Runs this once all memtables that are frozen by now have become tables. */
    public void whenFlushed(Runnable then) {
        if (memory.frozen() == 0) {
            then.run();
        } else {
            awaited.add(new Awaited(memory.drops() + memory.frozen(), then));
        }
    }

    private void tellWhoWaits() {
        List<Awaited> done =
                awaited.stream().filter(one -> one.drops <= memory.drops()).toList();
        awaited.removeAll(done);
        done.forEach(one -> one.then.run());
    }

    /** Begins if there is something to do and nothing is under way. */
    public void beginIfDue(Runnable flushed) {
        Memtable oldest = memory.oldestFrozen();
        if (running || oldest == null || pausing || !jobs.begin()) {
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
                jobs.end();
            }
            IOException ended = failure;
            threads.toShard(shard, () -> end(oldest, ended, flushed));
        });
    }

    private void end(Memtable table, @Nullable IOException failure, Runnable flushed) {
        running = false;
        if (failure == null) {
            counters.recordFlush();
            memory.drop(table);
            flushed.run();
            tellWhoWaits();
            beginIfDue(flushed);
        } else {
            LOG.warn("a memtable could not be flushed, and will be again: {}", failure.toString());
            pausing = true;
            threads.toShard(
                    0,
                    () -> threads.timers()
                            .after(
                                    PAUSE,
                                    () -> threads.toShard(shard, () -> {
                                        pausing = false;
                                        beginIfDue(flushed);
                                    })));
        }
    }

    /** Flushes the oldest now, on the caller's thread; for recovery, where memory is bounded too. */
    public void flushBlocking() {
        Memtable oldest = memory.oldestFrozen();
        if (oldest == null) {
            return;
        }
        try {
            tables.replace(List.of(), write(oldest));
            counters.recordFlush();
            memory.drop(oldest);
        } catch (IOException e) {
            LOG.warn("a memtable could not be flushed at start, and will be again: {}", e.toString());
        }
    }

    /** Returns the table, or null when all that was in memory has been cleared since. */
    private @Nullable SsTable write(Memtable memoryTable) throws IOException {
        SsTableWriter writer = new SsTableWriter(
                tables.disk(),
                tables.nextNumber(),
                new SsTableWriter.Expected(memoryTable.size(), memoryTable.largestCellBytes()));
        boolean written = false;
        try {
            for (Iterator<Entry> entries = memoryTable.entries(); entries.hasNext(); ) {
                Entry entry = entries.next();
                if (!clears.hides(entry)) {
                    writer.add(entry);
                }
            }
            if (writer.entries() == 0) {
                return null;
            }
            SsTable table = writer.finish();
            written = true;
            return table;
        } finally {
            if (!written) {
                writer.abandon();
            }
        }
    }
}

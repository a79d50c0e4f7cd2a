package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes copied cells to SSTables without the commit log and the memtables. One {@link BulkBatch} fills while the
 * previous one is written in the background, and is then completed in steps. A crash loses only cells whose listeners
 * have not been notified. Confined to the shard's thread.
 *
 * <p>A read must see an earlier write of its key, because Paxos has classified the cell when it arrived. Such a read
 * therefore first stores that one cell through the commit log.
 */
final class ShardBulkWrites implements BulkWrites {

    /** The size of a batch, in memtables. A node that copies data rarely needs its reserve for slow flushes. */
    private static final int MEMTABLES_PER_BATCH = 2;

    /** The time for which a batch waits for more cells. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(2);

    /** Limits the work of one event-loop iteration to a few hundred microseconds. */
    private static final int STEP_BYTES = 64 << 10;

    /** The operations of the shard that bulk writes need. */
    interface Host {
        /** Returns whether the key's range is being removed, so that {@link #log} rejects it. */
        boolean isBeingRemoved(Key key);

        /** Stores a cell through the commit log; see {@link io.murmur.spi.Rebuild#write}. */
        void log(Key key, Cell cell, Consumer<WriteOutcome> callback);

        /** Handles a new SSTable, which the reads in flight may have missed. */
        void onTableAdded();

        /**
         * Updates the row cache and the observer for a cell that is already stored.
         *
         * @param table the new SSTable that has the cell, or null if the cell was logged
         */
        WriteOutcome onStored(Key key, Cell cell, @Nullable SsTable table);

        /** Starts the compactions that the last batch has made necessary. */
        void onBatchCompleted();
    }

    private final int shard;
    private final long maxBatchBytes;
    private final SsTableSet tables;
    private final SlotMetadata slotMetadata;
    private final DiskSpace space;
    private final StoreThreads threads;
    private final BackgroundJobs jobs;
    private final Host host;
    private List<Runnable> waitingForCapacity = new ArrayList<>();
    private BulkBatch filling = new BulkBatch();
    private @Nullable BulkBatch writing;
    private boolean isFlushDue;

    ShardBulkWrites(
            int shard,
            long memtableBytes,
            SsTableSet tables,
            SlotMetadata slotMetadata,
            DiskSpace space,
            StoreThreads threads,
            BackgroundJobs jobs,
            Host host) {
        this.shard = shard;
        this.maxBatchBytes = MEMTABLES_PER_BATCH * memtableBytes;
        this.tables = tables;
        this.slotMetadata = slotMetadata;
        this.space = space;
        this.threads = threads;
        this.jobs = jobs;
        this.host = host;
    }

    @Override
    public void write(Key key, Cell cell, Listener listener) {
        threads.checkOnShard(shard);
        BulkBatch batch = filling;
        boolean isFirst = batch.isEmpty();
        // A range tombstone affects the reads of other keys.
        if (RangeTombstone.isKey(key) || host.isBeingRemoved(key) || !batch.add(key, cell, listener)) {
            host.log(key, cell, outcome -> listener.onWritten(key, cell, outcome));
        } else if (isFirst) {
            after(MAX_DELAY, () -> {
                if (batch.equals(filling)) {
                    flush();
                }
            });
        }
    }

    @Override
    public void whenReady(Runnable task) {
        startIfDue();
        if (isFull()) {
            waitingForCapacity.add(task);
        } else {
            task.run();
        }
    }

    @Override
    public void flush() {
        isFlushDue = !filling.isEmpty();
        startIfDue();
    }

    @Override
    public void afterWrites(int firstSlot, int lastSlot, Runnable task) {
        if (filling.overlaps(firstSlot, lastSlot)) {
            filling.whenCompleted(task);
            flush();
        } else if (writing != null && writing.overlaps(firstSlot, lastSlot)) {
            writing.whenCompleted(task);
        } else {
            task.run();
        }
    }

    /** Returns whether a read of the key must first call {@link #logPending}. */
    boolean isPending(Key key) {
        return batchWith(key) != null;
    }

    private @Nullable BulkBatch batchWith(Key key) {
        if (writing != null && writing.pendingCell(key) != null) {
            return writing;
        }
        return filling.pendingCell(key) == null ? null : filling;
    }

    /** Stores one {@linkplain #isPending pending} cell of the key through the commit log. */
    void logPending(Key key, Consumer<WriteOutcome> callback) {
        BulkBatch batch = Objects.requireNonNull(batchWith(key));
        Cell cell = Objects.requireNonNull(batch.pendingCell(key));
        host.log(key, cell, outcome -> {
            if (outcome instanceof WriteOutcome.Stored) {
                batch.onLogged(key);
                // The shard skips the observer if a lookup has already cached the cell from the new SSTable.
                host.onStored(key, cell, null);
            }
            callback.accept(outcome);
        });
    }

    private boolean isFull() {
        return filling.memoryBytes() >= maxBatchBytes;
    }

    private void startIfDue() {
        if (writing != null || !(isFlushDue || isFull())) {
            return;
        }
        BulkBatch batch = filling;
        writing = batch;
        filling = new BulkBatch();
        isFlushDue = false;
        if (jobs.tryStart()) {
            threads.background().execute(() -> threads.runOnShard(shard, writeTable(batch)));
        } else {
            reject(batch, StorageFault.STOPPED, "the storage has been closed");
        }
        List<Runnable> waiting = waitingForCapacity;
        waitingForCapacity = new ArrayList<>();
        waiting.forEach(this::whenReady);
    }

    /** Adds the SSTable of a batch, and returns the task that completes the batch on the shard's thread. */
    private Runnable writeTable(BulkBatch batch) {
        try {
            if (space.measure() - batch.memoryBytes() < space.requiredBytes(DiskSpace.Use.GROWTH)) {
                throw new IOException("the disk is full (storage.free-disk-floor); free up disk space");
            }
            // After a crash, no log replay lowers the watermarks for these cells.
            batch.forEachSlot(slotMetadata::lower);
            slotMetadata.writeIfLowered();
            SsTable table = batch.writeTable(tables);
            tables.replace(List.of(), List.of(table));
            return () -> {
                host.onTableAdded();
                complete(batch, (key, cell) -> host.onStored(key, cell, table));
            };
        } catch (IOException e) {
            return () -> reject(batch, StorageFault.DISK_FULL, "could not store copied cells: " + e.getMessage());
        } finally {
            jobs.finish();
        }
    }

    private void reject(BulkBatch batch, StorageFault fault, String detail) {
        complete(batch, (key, cell) -> new WriteOutcome.Refused(fault, detail));
    }

    private void complete(BulkBatch batch, BiFunction<Key, Cell, WriteOutcome> outcomeOf) {
        for (long bytes = 0; bytes < STEP_BYTES && !batch.isEmpty(); ) {
            bytes += batch.completeNext(outcomeOf);
        }
        if (!batch.isEmpty()) {
            after(Duration.ZERO, () -> complete(batch, outcomeOf));
            return;
        }
        writing = null;
        host.onBatchCompleted();
        batch.onCompleted();
        startIfDue();
    }

    private void after(Duration delay, Runnable task) {
        threads.timersOf(shard).after(delay, () -> threads.runOnShard(shard, task));
    }
}

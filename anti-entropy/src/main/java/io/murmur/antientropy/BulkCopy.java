package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Stores the pages of a large copy as {@link BulkWrites}. It fetches the next page without waiting until the previous
 * one is durable, and completes when all are.
 */
final class BulkCopy {

    private final SyncContext context;
    private final MerkleDiffLocal replica;
    private final SyncCounters counters;
    private final BiConsumer<CellTransfer.PageHandler, Runnable> pages;
    private final Runnable done;
    private final List<KeyedCell> toRetry = new ArrayList<>();

    /** The number of unfinished writes, plus one until the last page has arrived. */
    private long pending = 1;

    /**
     * Creates a copy.
     *
     * @param pages passes the pages to its first argument, in key order, and then runs its second
     * @param done runs when all cells are durable, unless the diff has ended
     */
    BulkCopy(
            SyncContext context,
            MerkleDiffLocal replica,
            SyncCounters counters,
            BiConsumer<CellTransfer.PageHandler, Runnable> pages,
            Runnable done) {
        this.context = context;
        this.replica = replica;
        this.counters = counters;
        this.pages = pages;
        this.done = done;
    }

    /** Starts fetching. Called by the {@link BulkCopyQueue}. */
    void fetch() {
        pages.accept(this::store, () -> {
            context.bulkCopies().remove(this);
            countDown();
        });
    }

    private void store(List<KeyedCell> page, Runnable next) {
        List<KeyedCell> entries = replica.replicated(page);
        RepairStorage storage = context.environment().replica();
        pending += entries.size();
        storage.writeInBulk(entries, this::onWritten);
        storage.bulkWrites().whenReady(() -> replica.runIfActive(next));
    }

    private void onWritten(Key key, Cell cell, WriteOutcome outcome) {
        switch (outcome) {
            case WriteOutcome.Stored stored -> counters.stored(cell, stored);
            case WriteOutcome.Refused refused
            when refused.fault() == StorageFault.OVERLOADED -> toRetry.add(new KeyedCell(key, cell));
            case WriteOutcome.Refused refused -> replica.fail(refused.fault(), refused.detail());
        }
        countDown();
    }

    private void countDown() {
        if (--pending == 0) {
            replica.store(toRetry, done);
        }
    }
}

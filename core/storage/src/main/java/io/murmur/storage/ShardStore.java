package io.murmur.storage;

import com.google.common.collect.Iterables;
import com.google.common.primitives.Longs;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Clock;
import io.murmur.model.Durability;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.DeadlineIndex;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Rebuild;
import io.murmur.spi.Storage;
import io.murmur.spi.VotedKey;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.compaction.Flush;
import io.murmur.storage.compaction.RangeRemoval;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import io.murmur.storage.compaction.TombstonePurge;
import io.murmur.storage.count.KeyCounts;
import io.murmur.storage.log.CommitLog;
import io.murmur.storage.log.LogBatch;
import io.murmur.storage.log.ShardLog;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.slot.SlotMetadataWriter;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.ScanFilter;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves one shard's reads and writes. Confined to the shard's thread, and delegates disk I/O to other threads.
 *
 * <p>A write goes to the commit log first, and becomes visible when its batch returns. Reads of its key wait for that.
 * A read checks the row cache, then the memtables, then, in the background, the SSTables that may have a newer cell
 * ({@link CellLookup}).
 *
 * <p>Tombstones and expired cells older than their slot's purge boundary are hidden until compaction drops them
 * (invariant 5). Visibility is decided on a key's merged cell, never on the possibly older cell of one SSTable.
 */
final class ShardStore implements Storage {

    /** Cells of at least this size are rejected first under backpressure, which leaves capacity for small ones. */
    private static final int LARGE_CELL_BYTES = WireWriter.LARGE_VALUE_BYTES;

    private static final int MAX_FROZEN_FOR_LARGE_CELLS = 4;

    /** Far below the number of SSTable reads at which all requests are rejected. */
    private static final int MAX_WAITING_COMPARISONS = 256;

    private static final long LATE_RENEWAL_MILLIS = 1_000;

    private final int index;
    private final StoreSettings settings;
    private final Clock clock;
    private final StoreThreads threads;
    private final Executor shardExecutor;
    private final SsTableSet tables;
    private final SsTableReads reads;
    private final SlotMetadataWriter metadataWriter;
    private final SlotMetadata slotMetadata;
    private final RangeTombstoneIndex clears;
    private final StoreCounters counters;
    private final DiskSpace space;
    private final GrowthRule growth;
    private final Memtables memtables;
    private final CellLookup cells;
    private final AccessCounters uses;
    private final Flush flush;
    private final ShardLog log;
    private final ShardVotes votes;
    private final LateWrites lateWrites;
    private final ShardPurgeBoundaries purgeBoundaries;
    private final Visibility visibility;
    private final ShardScans scans;
    private final ShardBulkWrites bulkWrites;
    private final KeyCounts keyCounts;
    private final ShardRebuild rebuild = new ShardRebuild();
    private @Nullable CellObserver observer;
    private @Nullable RangeRemoval removal;
    private Runnable whenFlushed = () -> {};
    private Runnable whenRaised = () -> {};
    private Consumer<Boolean> whenCleared = isEviction -> {};

    private long greatestReplayedTimestamp;
    private volatile long oldestNeededSegment = Long.MAX_VALUE;
    private volatile long memtableBytes;

    ShardStore(
            int index,
            StoreSettings settings,
            Clock clock,
            StoreThreads threads,
            SsTableSet tables,
            BackgroundJobs jobs,
            SlotMetadata slotMetadata,
            SlotMetadataWriter metadataWriter,
            DamageHandler damageHandler,
            TombstonePurge purge,
            RangeTombstoneIndex clears,
            DiskSpace space,
            GrowthRule growth,
            StoreCounters counters) {
        this.index = index;
        this.settings = settings;
        this.clock = clock;
        this.threads = threads;
        this.shardExecutor = task -> threads.runOnShard(index, task);
        this.tables = tables;
        this.reads = new SsTableReads(index, tables, threads, jobs, damageHandler, clock);
        this.metadataWriter = metadataWriter;
        this.slotMetadata = slotMetadata;
        this.clears = clears;
        this.space = space;
        this.growth = growth;
        this.counters = counters;
        PackedCells records = new PackedCells();
        this.memtables = new Memtables(records);
        this.cells = new CellLookup(
                settings.rowCacheBytes() / settings.shards(),
                records,
                memtables,
                tables,
                reads,
                slotMetadata,
                counters);
        this.uses = new RowCacheUses(cells, clears, shardExecutor);
        this.flush = new Flush(index, memtables, tables, clears, slotMetadata, threads, jobs, counters);
        this.log = new ShardLog(index, threads, settings.maxPendingBytes(), this::updateOldestNeeded);
        this.votes = new ShardVotes(log, new VotedCells());
        this.lateWrites = new LateWrites(shardExecutor);
        this.purgeBoundaries = new ShardPurgeBoundaries(
                index, slotMetadata, metadataWriter, purge, threads, this::owns, new PurgeBoundaryHost());
        this.visibility = new Visibility(purgeBoundaries, clears);
        this.scans = new ShardScans(memtables, reads, visibility, slotMetadata, this::owns);
        this.bulkWrites = new ShardBulkWrites(
                index, settings.memtableBytes(), tables, slotMetadata, space, threads, jobs, new BulkWriteHost());
        this.keyCounts = new KeyCounts(scans, tables, reads, clears, settings.memtableBytes() / 4);
        memtables.beforeFreeze(keyCounts::resolveQueuedWrites);
    }

    // ---- recovery

    /** Applies a write from the commit log. Blocks to flush a full memtable. */
    void replay(long segment, KeyedCell write) {
        greatestReplayedTimestamp =
                Timestamps.max(greatestReplayedTimestamp, write.cell().version().timestamp());
        memtables.write(write.key(), write.cell(), segment);
        if (RangeTombstone.isKey(write.key())) {
            clears.add(write.key(), write.cell());
        } else {
            // The write may have lowered the watermark only in memory.
            slotMetadata.lower(write.key().slot(), write.cell().version().wallMillis());
        }
        if (memtables.activeBytes() >= settings.memtableBytes()) {
            memtables.freeze();
            flush.flushBlocking();
        }
    }

    /** Flushes all replayed writes, and returns whether that succeeded. */
    boolean flushReplayed() {
        if (memtables.activeBytes() > 0) {
            memtables.freeze();
        }
        for (int frozen = memtables.frozen(); frozen > 0; frozen--) {
            flush.flushBlocking();
        }
        return memtables.frozen() == 0;
    }

    long greatestReplayedTimestamp() {
        return greatestReplayedTimestamp;
    }

    /** Ends recovery and starts serving requests. */
    void start(
            CommitLog commitLog,
            Supplier<Duration> writeDelay,
            Runnable flushed,
            Runnable raised,
            Consumer<Boolean> cleared) {
        log.start(commitLog, writeDelay);
        whenFlushed = flushed;
        whenRaised = raised;
        whenCleared = cleared;
        purgeBoundaries.load();
        updateOldestNeeded();
    }

    /** Registers a callback that runs on the shard's thread after every thousand or so SSTable reads. */
    void onManyReads(Runnable callback) {
        reads.onManyReads(callback);
    }

    /** Registers the observer. Call it before the first operation. */
    void observe(CellObserver newObserver) {
        observer = newObserver;
    }

    // ---- reads

    @Override
    public void read(Key key, Consumer<ReadOutcome> onDone) {
        threads.checkOnShard(index);
        Consumer<ReadOutcome> callback = Invariants.once(onDone);
        if (hasPendingWrite(key)) {
            lateWrites.whenFinished(key, () -> log.whenApplied(key, () -> readApplied(key, callback)));
        } else {
            readApplied(key, callback);
        }
    }

    private void readApplied(Key key, Consumer<ReadOutcome> callback) {
        if (slotMetadata.isDamaged(key.slot())) {
            callback.accept(new ReadOutcome.Refused(StorageFault.DAMAGED, slotMetadata.damageMessage(key.slot())));
            return;
        }
        if (bulkWrites.isPending(key)) {
            readAfterBulkWrite(key, callback);
            return;
        }
        Cell cell = cells.cached(key);
        if (cell != null) {
            counters.increment(StoreCounter.ROW_CACHE_HITS);
            callback.accept(visibility.found(key, cell));
        } else {
            cells.find(key, outcome -> {
                if (bulkWrites.isPending(key)) {
                    // The lookup may have found a cell of which the observer has not been notified.
                    readAfterBulkWrite(key, callback);
                } else {
                    callback.accept(visibleOutcome(key, outcome));
                }
            });
        }
    }

    private void readAfterBulkWrite(Key key, Consumer<ReadOutcome> callback) {
        bulkWrites.logPending(key, outcome -> {
            switch (outcome) {
                case WriteOutcome.Stored ignored -> readApplied(key, callback);
                case WriteOutcome.Refused refused ->
                    callback.accept(new ReadOutcome.Refused(refused.fault(), refused.detail()));
            }
        });
    }

    @Override
    public ReadOutcome.@Nullable Found readFromMemory(Key key) {
        threads.checkOnShard(index);
        if (hasPendingWrite(key)) {
            return null;
        }
        Cell cell = cells.cached(key);
        if (cell == null) {
            return readFromMemtables(key);
        }
        counters.increment(StoreCounter.ROW_CACHE_HITS);
        return visibility.found(key, cell);
    }

    private ReadOutcome.@Nullable Found readFromMemtables(Key key) {
        ReadOutcome.Found stored = cells.findInMemtables(key);
        return stored != null && visibleOutcome(key, stored) instanceof ReadOutcome.Found found ? found : null;
    }

    @Override
    public @Nullable CellView peek(Key key) {
        threads.checkOnShard(index);
        if (hasPendingWrite(key)) {
            return null;
        }
        CellView cell = cells.cachedView(key);
        if (cell == null) {
            ReadOutcome.Found found = readFromMemtables(key);
            return found == null ? null : found.cell();
        }
        if (visibility.isHidden(key, cell)) {
            return null;
        }
        counters.increment(StoreCounter.ROW_CACHE_HITS);
        return cell;
    }

    private boolean hasPendingWrite(Key key) {
        return log.isInFlight(key) || lateWrites.isInFlight(key) || bulkWrites.isPending(key);
    }

    @Override
    public boolean isDamaged(int slot) {
        return slotMetadata.isDamaged(slot);
    }

    @Override
    public long purgeBoundary(int slot) {
        return purgeBoundaries.of(slot);
    }

    @Override
    public @Nullable Version highestVersion(Key key) {
        threads.checkOnShard(index);
        if (hasPendingWrite(key)) {
            return null;
        }
        Version stored = cells.highestVersion(key);
        Version cleared = clears.clearedUpTo(key.cache(), key.slot());
        // Checked last, like in visibleOutcome.
        if (slotMetadata.isDamaged(key.slot())) {
            return null;
        }
        return cleared != null && cleared.isAfter(stored) ? cleared : stored;
    }

    @Override
    public void prefetch(List<Key> keys) {
        cells.prefetch(keys, false);
    }

    @Override
    public AccessCounters uses() {
        return uses;
    }

    /**
     * Hides a purged or cleared cell in a lookup result, and rechecks the slot for damage. The lookup may have missed
     * an SSTable that was quarantined meanwhile. Slots are marked damaged before their SSTable is removed, so this
     * check catches that (invariant 8).
     */
    private ReadOutcome visibleOutcome(Key key, ReadOutcome outcome) {
        if (slotMetadata.isDamaged(key.slot())) {
            return new ReadOutcome.Refused(StorageFault.DAMAGED, slotMetadata.damageMessage(key.slot()));
        }
        return outcome instanceof ReadOutcome.Found found ? visibility.found(key, found.cell()) : outcome;
    }

    // ---- writes

    @Override
    public void write(Key key, Cell cell, Durability requested, Consumer<WriteOutcome> onDone) {
        threads.checkOnShard(index);
        // No incremental repair would restore a cell below the watermark that a power failure has removed.
        Durability durability =
                requested == Durability.FSYNC || cell.version().wallMillis() < slotMetadata.of(key.slot())
                        ? Durability.FSYNC
                        : requested;
        Consumer<WriteOutcome> callback = Invariants.once(onDone);
        if (slotMetadata.isDamaged(key.slot())) {
            reject(callback, StorageFault.DAMAGED, slotMetadata.damageMessage(key.slot()));
        } else if (admit(key, cell, callback)) {
            boolean mayGrow = mayGrow(key, null, cell);
            boolean needsStoredCell = purgeBoundaries.isOlder(key.slot(), cell)
                    || (mayGrow && space.isReserveInUse() && canCompareWithStored(key));
            if (needsStoredCell && !RangeTombstone.isKey(key)) {
                lateWrites.submit(
                        key,
                        ticket -> cells.find(
                                key,
                                storedOutcome -> decideLateWrite(ticket, storedOutcome, cell, durability, callback)));
            } else {
                log.add(key, cell, mayGrow, durability, callback);
            }
        }
    }

    /** Returns false if a write is known to add no data. Does not examine writes above the free-disk floor. */
    private boolean mayGrow(Key key, @Nullable Cell stored, Cell written) {
        return !space.isReserveInUse() || (written instanceof Cell.Live live && growth.grows(key, stored, live));
    }

    /**
     * Returns whether a write below the free-disk floor may wait for the key's stored cell. Otherwise it is rejected,
     * so that a flood of writes cannot crowd out removals. A command that shrinks a value has just read it into memory.
     */
    private boolean canCompareWithStored(Key key) {
        return lateWrites.undecided() < MAX_WAITING_COMPARISONS || readFromMemory(key) != null;
    }

    /** Applies backpressure: rejects the write and returns false if it cannot be stored now. */
    private boolean admit(Key key, Cell cell, Consumer<WriteOutcome> callback) {
        if (isBeingRemoved(key)) {
            reject(callback, StorageFault.OVERLOADED, "the key's partition is being removed from this node");
            return false;
        }
        String backpressure = backpressure(cell.weightBytes());
        if (backpressure != null) {
            reject(callback, StorageFault.OVERLOADED, backpressure);
            return false;
        }
        counters.increment(StoreCounter.WRITES);
        return true;
    }

    private boolean isBeingRemoved(Key key) {
        return removal != null && !removal.isStopped() && removal.covers(key);
    }

    /** Returns why a write or vote of this size cannot be stored now, or null if it can. */
    private @Nullable String backpressure(long weightBytes) {
        boolean isLarge = weightBytes >= LARGE_CELL_BYTES;
        if (log.isFull(isLarge)) {
            return log.backlog();
        }
        if (memtables.frozen() >= (isLarge ? MAX_FROZEN_FOR_LARGE_CELLS : StoreSettings.MAX_FROZEN_MEMTABLES)) {
            flush.startIfNeeded(this::onFlushed);
            return memtables.frozen() + " memtables are waiting to be flushed";
        }
        return reads.isFull(lateWrites.undecided()) ? reads.backlog() : null;
    }

    /**
     * Accepts a cell older than the purge boundary only if its key is stored, because a purged tombstone may have
     * superseded it (invariant 5). The boundary cannot rise between this check and logging, so log replay need not
     * repeat the check. Also determines whether the write may use the disk's reserve.
     */
    private void decideLateWrite(
            LateWrites.Ticket ticket,
            ReadOutcome outcome,
            Cell cell,
            Durability durability,
            Consumer<WriteOutcome> callback) {
        switch (outcome) {
            case ReadOutcome.Refused refused -> {
                reject(callback, refused.fault(), refused.detail());
                lateWrites.decided(ticket);
                lateWrites.finish(ticket);
            }
            case ReadOutcome.Found found -> {
                Key key = ticket.key();
                long purgeBoundary = purgeBoundaries.of(key.slot());
                boolean isStored = found.cell() != null && !visibility.isHidden(key, found.cell());
                if (isStored || !PurgeBoundaries.isOlder(cell, purgeBoundary)) {
                    boolean mayGrow = mayGrow(key, isStored ? found.cell() : null, cell);
                    log.add(key, cell, mayGrow, durability, merged -> {
                        lateWrites.finish(ticket);
                        callback.accept(merged);
                    });
                    lateWrites.decided(ticket);
                } else {
                    callback.accept(new WriteOutcome.Stored(PurgeBoundaries.tombstone(purgeBoundary)));
                    lateWrites.decided(ticket);
                    lateWrites.finish(ticket);
                }
            }
        }
    }

    @Override
    public void afterPendingWrites(Runnable callback) {
        lateWrites.whenDecided(() -> log.whenAllApplied(callback));
    }

    @Override
    public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
        threads.checkOnShard(index);
        // Undecided late writes may still be logged, and must precede the promise.
        lateWrites.whenDecided(() -> {
            if (log.isFull(false)) {
                callback.accept(new PromiseOutcome.Refused(StorageFault.OVERLOADED, log.backlog()));
            } else {
                log.promise(timestamp, callback);
            }
        });
    }

    private void reject(Consumer<WriteOutcome> callback, StorageFault fault, String detail) {
        counters.increment(StoreCounter.REJECTED_WRITES);
        callback.accept(new WriteOutcome.Refused(fault, detail));
    }

    /** Applies a batch that the commit log has stored, or rejects its writes if logging failed. */
    void onBatchDone(LogBatch batch) {
        log.onBatchDone(
                batch,
                () -> cells.forEachPrefetched(batch.writes(), LogBatch.QueuedWrite::key, write -> apply(batch, write)));
        flushIfFull();
    }

    private void flushIfFull() {
        if (memtables.activeBytes() >= settings.memtableBytes()) {
            memtables.freeze();
        }
        flush.startIfNeeded(this::onFlushed);
        updateOldestNeeded();
    }

    private void apply(LogBatch batch, LogBatch.QueuedWrite write) {
        StorageFault fault = batch.faultOf(write);
        if (fault != null) {
            reject(write.callback(), fault, batch.faultDetail());
            return;
        }
        store(write.key(), write.cell(), batch.segment(), write.callback());
    }

    /**
     * Makes a logged cell visible.
     *
     * @param callback null if the key's resulting cell is not needed
     */
    private void store(Key key, Cell cell, long segment, @Nullable Consumer<WriteOutcome> callback) {
        CellView cached = cells.cachedView(key);
        if (Invariants.EXPENSIVE && cached != null) {
            Cell written = memtables.get(key);
            Invariants.check(
                    written == null || !written.version().isAfter(cached.version()),
                    "the row cache has a stale cell of %s, with version %s",
                    key,
                    cached.version());
        }
        if (cached != null && !isOlder(cached, cell)) {
            if (callback != null) {
                callback.accept(storedOutcome(key, cached.toCell()));
            }
            return;
        }
        boolean needsPrevious = observer != null || keyCounts.isActive();
        CellView previous = cached == null && needsPrevious ? memtables.get(key) : cached;
        Cell merged = memtables.write(key, cell, segment);
        if (RangeTombstone.isKey(key) && clears.add(key, merged)) {
            onCleared(key, RangeTombstone.isEviction(key, merged.version()));
        }
        // The candidates for the previous cell include every SSTable that may have a cell newer than the written one.
        List<SsTable> candidates = cached == null
                ? tables.candidates(key, CellLookup.minTimestamp(needsPrevious ? previous : merged))
                : List.of();
        scans.onKeyChanged(key);
        boolean isNewest = cached != null || CellLookup.areAllOlderThan(candidates, CellLookup.minTimestamp(merged));
        boolean isChange = needsPrevious && (previous == null || isOlder(previous, merged));
        if (isChange) {
            keyCounts.onWrite(key, previous, candidates.isEmpty(), merged);
        }
        if (observer != null && isChange) {
            boolean isIntact = !slotMetadata.isDamaged(key.slot());
            if (isIntact && candidates.isEmpty()) {
                visibility.notifyObserver(observer, key, previous, merged);
            } else {
                // Do not look up the previous cell in the SSTables: that would cost a read per write.
                observer.overwritten(key, merged, isIntact && isNewest && !visibility.isHidden(key, merged));
            }
        }
        if (isNewest) {
            cache(key, cached, merged);
        }
        if (callback != null && isNewest) {
            callback.accept(storedOutcome(key, merged));
        } else if (callback != null) {
            boolean wasCleared = clears.hides(key, merged);
            cells.readSsTables(
                    key, merged, outcome -> callback.accept(visibility.writeOutcome(key, merged, wasCleared, outcome)));
        }
    }

    private static boolean isOlder(CellView stored, Cell written) {
        return written.version().isAfter(stored.version()) || Cell.compare(stored.toCell(), written) < 0;
    }

    /**
     * Replaces a key's cell in the row cache. A value that replaces a cleared one counts as new, unless it is a renewal
     * that the eviction has overtaken. A renewal resets the use count, unless it arrives late: most of the counted
     * reads have then followed it, and this replica may be about to evict values of its age.
     */
    private void cache(Key key, @Nullable CellView previous, Cell newest) {
        AccessCounters.AccessCount count = null;
        if (previous != null && newest.isRewrite()) {
            boolean isLate = clock.wallMillis() - newest.version().wallMillis() > LATE_RENEWAL_MILLIS;
            count = isLate ? cells.rowCache().uses(key) : null;
        } else if (previous != null && clears.hides(key, previous)) {
            count = AccessCounters.AccessCount.never(key);
        }
        cells.cache(key, newest);
        if (count != null) {
            cells.rowCache().setUses(new AccessCounters.AccessCount(key, count.uses(), newest.isRewrite()));
        }
    }

    /** Notifies the store and the observer that a range tombstone has taken effect. */
    private void onCleared(Key rangeTombstone, boolean isEviction) {
        whenCleared.accept(isEviction);
        int lastSlot = RangeTombstone.lastSlot(rangeTombstone);
        keyCounts.discard(RangeTombstone.cacheOf(rangeTombstone.cache()), rangeTombstone.slot(), lastSlot);
        if (observer != null) {
            observer.changed(rangeTombstone.slot(), lastSlot);
        }
    }

    /** Notifies the counts and the observer that any key in these slots may have changed. */
    private void notifySlotsChanged(int firstSlot, int lastSlot) {
        keyCounts.discard(firstSlot, lastSlot);
        if (observer != null) {
            observer.changed(firstSlot, lastSlot);
        }
    }

    /** Returns the outcome of a write. A purged or cleared cell is reported as a tombstone that is at least as new. */
    private WriteOutcome storedOutcome(Key key, Cell merged) {
        return new WriteOutcome.Stored(visibility.visibleCell(key, merged));
    }

    // ---- bulk writes

    private final class BulkWriteHost implements ShardBulkWrites.Host {
        @Override
        public boolean isBeingRemoved(Key key) {
            return ShardStore.this.isBeingRemoved(key);
        }

        @Override
        public void log(Key key, Cell cell, Consumer<WriteOutcome> callback) {
            rebuild.write(key, cell, callback);
        }

        @Override
        public void onTableAdded() {
            counters.increment(StoreCounter.BULK_TABLES);
            // Like a lost SSTable, this changes cells without a write, so it discards the key counts too.
            reads.tableLost();
        }

        @Override
        public WriteOutcome onStored(Key key, Cell cell, @Nullable SsTable table) {
            CellView cached = cells.cachedView(key);
            Cell known = cached == null ? memtables.get(key) : cached.toCell();
            Cell merged = known == null ? cell : Cell.mergePresent(known, cell);
            if (cached != null && isOlder(cached, cell)) {
                cache(key, cached, merged);
            }
            scans.onKeyChanged(key);
            // Until now, a write may have taken the outdated cached cell for its predecessor.
            keyCounts.discard(key.slot(), key.slot());
            boolean isVisible = !visibility.isHidden(key, merged)
                    && (cached != null
                            || Iterables.all(
                                    tables.candidates(key, CellLookup.minTimestamp(merged)), it -> it.equals(table)));
            if (observer != null && !merged.version().isAfter(cell.version())) {
                observer.overwritten(key, merged, isVisible && !slotMetadata.isDamaged(key.slot()));
            }
            return new WriteOutcome.Stored(visibility.visibleCell(key, merged), known != null || !isVisible);
        }

        @Override
        public void onBatchCompleted() {
            onFlushed();
        }
    }

    // ---- votes

    @Override
    public ShardVotes votes() {
        return votes;
    }

    private final class VotedCells implements ShardVotes.Cells {
        @Override
        public @Nullable String backpressure(long weightBytes) {
            return ShardStore.this.backpressure(weightBytes);
        }

        @Override
        public DiskSpace.Use spaceFor(Key key, Cell cell) {
            ReadOutcome.Found stored = space.isReserveInUse() ? readFromMemory(key) : null;
            return DiskSpace.Use.of(key, cell, mayGrow(key, stored == null ? null : stored.cell(), cell));
        }

        @Override
        public void store(List<VotedKey> keys, long segment) {
            threads.checkOnShard(index);
            cells.forEachPrefetched(keys, VotedKey::key, voted -> {
                Cell cell = voted.cell();
                if (cell != null && !isBeingRemoved(voted.key())) {
                    counters.increment(StoreCounter.WRITES);
                    ShardStore.this.store(voted.key(), cell, segment, null);
                }
            });
            flushIfFull();
        }

        @Override
        public void onSegmentsChanged() {
            onFlushed();
        }
    }

    // ---- flushes

    /**
     * Flushes the memtables with writes from log segments older than {@code segment}, and calls back once all frozen
     * memtables are in SSTables.
     */
    void flushOlderThan(long segment, Runnable callback) {
        // Move the votes first. A later commit would make the next memtable need an old segment.
        votes.moveOlderThan(segment, () -> {
            // No batch may have followed the removal of a vote.
            updateOldestNeeded();
            if (memtables.activeIsOlderThan(segment)) {
                memtables.freeze();
            }
            flush.whenFlushed(callback);
            flush.startIfNeeded(this::onFlushed);
        });
    }

    boolean isFlushing() {
        return memtables.frozen() > 0;
    }

    /** Returns the key's newest cell in this shard's memtables, or null. */
    @Nullable
    Cell unflushedCell(Key key) {
        return owns(key.slot()) ? memtables.get(key) : null;
    }

    private void onFlushed() {
        updateOldestNeeded();
        whenFlushed.run();
    }

    private void updateOldestNeeded() {
        oldestNeededSegment = Longs.min(memtables.oldestSegment(), votes.oldestSegment(), log.oldestUnapplied());
        memtableBytes = memtables.bytes();
    }

    /** Returns the oldest log segment that this shard needs for crash recovery. Thread-safe. */
    long oldestNeededSegment() {
        return oldestNeededSegment;
    }

    /** Returns whether flushes are lagging, so that writes of large values should be delayed. Thread-safe. */
    boolean isBehind() {
        return memtableBytes > 2 * settings.memtableBytes();
    }

    /** Returns the total size of the memtables. Thread-safe. */
    long memtableBytes() {
        return memtableBytes;
    }

    // ---- scans

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        scanSince(0, firstSlot, lastSlot, after, limit, callback);
    }

    @Override
    public void scanSince(
            long sinceMillis,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> callback) {
        scans.scanSince(sinceMillis, firstSlot, lastSlot, after, limit, callback);
    }

    @Override
    public void scanCache(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        scans.scan(new ScanFilter(cache, false, null, 0), slots, after, limit, callback);
    }

    @Override
    public long bytesToScan(int firstSlot, int lastSlot) {
        return SsTable.cellBytes(tables.overlapping(firstSlot, lastSlot));
    }

    @Override
    public void scanKeys(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {

        scans.scanKeys(cache, slots, after, limit, callback);
    }

    @Override
    public void countKeys(
            String cache, SlotSet slots, int slotsPerPartition, long wallMillis, Consumer<CountStep> callback) {
        threads.checkOnShard(index);
        keyCounts.count(cache, slots, slotsPerPartition, wallMillis, callback);
    }

    @Override
    public void scanSample(
            String cache,
            SampleRate rate,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> callback) {
        scans.scan(new ScanFilter(cache, false, rate, 0), slots, after, limit, callback);
    }

    DeadlineIndex deadlines() {
        return new ShardDeadlines(memtables, reads, purgeBoundaries);
    }

    // ---- purge boundaries

    ShardPurgeBoundaries purgeBoundaries() {
        return purgeBoundaries;
    }

    private final class PurgeBoundaryHost implements ShardPurgeBoundaries.Host {

        @Override
        public void whenAllDurable(Runnable callback) {
            afterPendingWrites(() -> log.syncSoon(callback));
        }

        @Override
        public void raised(int firstSlot, int lastSlot, long highest) {
            whenRaised.run();
            if (observer != null && mayHavePurgeableCells(highest)) {
                observer.changed(firstSlot, lastSlot);
            }
        }
    }

    private boolean mayHavePurgeableCells(long purgeBoundary) {
        return memtables.minDeletionTime() < purgeBoundary
                || tables.tables().stream()
                        .anyMatch(table -> table.stats().tombstoneTimes().oldest() < purgeBoundary);
    }

    /**
     * Takes a snapshot of the purge boundaries, and calls back once all writes checked against earlier boundaries are
     * applied.
     */
    void prepareToPurge(Runnable callback) {
        purgeBoundaries.takeSnapshot();
        bulkWrites.afterWrites(0, Slots.COUNT - 1, () -> afterPendingWrites(callback));
    }

    /** Lets compaction use the boundaries captured by {@link #prepareToPurge}. */
    void allowPurge() {
        purgeBoundaries.allowPurge();
    }

    // ---- removal of ranges

    /** Rejects writes to the removed ranges, and calls back once the row cache has none of their cells. */
    void startRemoval(RangeRemoval started, Runnable callback) {
        removal = started;
        cells.excludeFromRowCache(started::covers);
        evictRows(started, 0, callback);
    }

    private void evictRows(RangeRemoval started, long cursor, Runnable callback) {
        long next = cells.rowCache().evict(cursor, started::covers);
        shardExecutor.execute(next == 0 ? callback : () -> evictRows(started, next, callback));
    }

    /** Ends a removal. Repeats the SSTable reads in flight, because they may have found removed cells. */
    void endRemoval(RangeRemoval ended, Runnable callback) {
        reads.tableLost();
        if (ended.equals(removal)) {
            removal = null;
            cells.excludeFromRowCache(null);
        }
        callback.run();
    }

    // ---- damage

    Rebuild rebuild() {
        return rebuild;
    }

    /** Handles the quarantine of an SSTable that covered these slots, which are already marked damaged. */
    void onSsTableLost(int firstSlot, int lastSlot) {
        reads.tableLost();
        slotMetadata.onQuarantined(firstSlot, lastSlot, this::owns);
        boolean isAffected = false;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (owns(slot)) {
                isAffected = true;
                purgeBoundaries.reset(slot);
            }
        }
        if (!isAffected) {
            return;
        }
        cells.clearRowCache();
        if (observer != null) {
            observer.lost(firstSlot, lastSlot);
        }
        rebuild.onDataLost();
    }

    private boolean owns(int slot) {
        return settings.shardOfSlot().applyAsInt(slot) == index;
    }

    /** Rebuilds this shard's damaged slots with cells from the other replicas. */
    private final class ShardRebuild implements Rebuild {

        /** Callbacks of rebuilds that ended while the damaged SSTable was still live, and so must be repeated. */
        private final List<Runnable> prematureRebuilds = new ArrayList<>();

        private @Nullable Runnable rebuildListener;

        /** Requests a rebuild after an SSTable with slots of this shard was quarantined. */
        void onDataLost() {
            if (rebuildListener != null) {
                rebuildListener.run();
            }
            List<Runnable> premature = List.copyOf(prematureRebuilds);
            prematureRebuilds.clear();
            premature.forEach(Runnable::run);
        }

        @Override
        public boolean needsRebuild(int slot) {
            return slotMetadata.isDamaged(slot);
        }

        @Override
        public void onRebuildNeeded(Runnable callback) {
            rebuildListener = callback;
            for (int slot = 0; slot < Slots.COUNT; slot++) {
                if (slotMetadata.isDamaged(slot) && owns(slot)) {
                    callback.run();
                    return;
                }
            }
        }

        @Override
        public void write(Key key, Cell cell, Consumer<WriteOutcome> callback) {
            // Accept cells of any age: the local purge boundary does not apply to the data of other replicas.
            if (admit(key, cell, callback)) {
                log.add(key, cell, true, Durability.FSYNC, callback);
            }
        }

        @Override
        public BulkWrites bulkWrites() {
            return bulkWrites;
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            scans.scanIncludingDamaged(firstSlot, lastSlot, after, limit, callback);
        }

        @Override
        public void markRebuilt(int firstSlot, int lastSlot, Runnable callback) {
            afterPendingWrites(() -> {
                boolean isRebuilt = slotMetadata.markRebuilt(
                        firstSlot,
                        lastSlot,
                        ShardStore.this::owns,
                        () -> threads.runOnShard(index, () -> onRebuilt(firstSlot, lastSlot, callback)));
                if (isRebuilt) {
                    metadataWriter.writeSoon();
                } else {
                    prematureRebuilds.add(() -> requestAnotherRebuild(callback));
                }
            });
        }

        private void onRebuilt(int firstSlot, int lastSlot, Runnable callback) {
            boolean needsAnotherRebuild = slotMetadata.resumeServing(firstSlot, lastSlot, ShardStore.this::owns);
            // The slots are visible to scans again.
            notifySlotsChanged(firstSlot, lastSlot);
            if (needsAnotherRebuild) {
                requestAnotherRebuild(callback);
            } else {
                callback.run();
            }
        }

        /** Completes the current rebuild before requesting another, so that the caller is free to start it. */
        private void requestAnotherRebuild(Runnable callback) {
            callback.run();
            if (rebuildListener != null) {
                rebuildListener.run();
            }
        }
    }
}

package io.murmur.storage;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Rebuild;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Uses;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.compaction.Clears;
import io.murmur.storage.compaction.Flush;
import io.murmur.storage.compaction.Purge;
import io.murmur.storage.log.CommitLog;
import io.murmur.storage.log.LogBatch;
import io.murmur.storage.log.ShardLog;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.slot.SlotMetadataWriter;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One shard's reads and writes. On the shard's thread alone, but for what it hands to the log and to the background, and takes back.
 *
 * <p>A write goes to the log first and is applied, hence seen, when its batch is back; a read of its key waits for that. A read looks into the row cache, then the memory
 * tables, then, in the background, those tables that may know more ({@link WholeCells}).
 *
 * <p>Dead cells past their slot's purge boundary are here until a compaction drops them, but nobody sees them (invariant 5). That is judged by the
 * write of all there is for a key, never by what one table holds, which may be older.
 */
final class ShardStore implements Storage {

    /** So many memtables may wait for their flush; then writes are refused until one is done. */
    private static final int MAX_FROZEN = 6;

    /** From here on a cell is long: when the log or the flushes fall behind it is refused first, so that short ones still find room. */
    private static final int LONG_CELL_BYTES = WireWriter.LONG_VALUE_BYTES;

    private static final int MAX_FROZEN_FOR_LONG = 4;

    private final int index;
    private final StoreSettings settings;
    private final StoreThreads threads;
    private final Executor ownThread;
    private final SsTableSet tables;
    private final SsTableReads reads;
    private final SlotMetadataWriter metadataWriter;
    private final SlotMetadata slotMetadata;
    private final Clears clears;
    private final StoreCounters counters;
    private final Memtables memory;
    private final WholeCells cells;
    private final Flush flush;
    private final ShardLog log;
    private final LateWrites late;
    private final ShardPurgeBoundaries purgeBoundaries;
    private final Visibility visibility;
    private final ShardScans scans;
    private final ShardRebuild rebuild = new ShardRebuild();
    private @Nullable CellObserver observer;
    private Runnable whenFlushed = () -> {};
    private Runnable whenRaised = () -> {};
    private Consumer<Boolean> whenCleared = isEviction -> {};

    private long greatestReplayedTimestamp;
    private volatile long oldestNeeded = Long.MAX_VALUE;
    private volatile long memoryBytes;

    ShardStore(
            int index,
            StoreSettings settings,
            StoreThreads threads,
            SsTableSet tables,
            BackgroundJobs jobs,
            SlotMetadata slotMetadata,
            SlotMetadataWriter metadataWriter,
            DamageHandler losses,
            Purge purge,
            Clears clears,
            StoreCounters counters) {
        this.index = index;
        this.settings = settings;
        this.threads = threads;
        this.ownThread = task -> threads.toShard(index, task);
        this.tables = tables;
        this.reads = new SsTableReads(index, tables, threads, jobs, losses);
        this.metadataWriter = metadataWriter;
        this.slotMetadata = slotMetadata;
        this.clears = clears;
        this.counters = counters;
        PackedCells records = new PackedCells();
        this.memory = new Memtables(records);
        this.cells = new WholeCells(
                settings.rowCacheBytes() / settings.shards(), records, memory, tables, reads, slotMetadata, counters);
        this.flush = new Flush(index, memory, tables, clears, threads, jobs, counters);
        this.log = new ShardLog(index, threads, settings.maxPendingBytes(), this::updateOldestNeeded);
        this.late = new LateWrites(ownThread);
        this.purgeBoundaries = new ShardPurgeBoundaries(
                index, slotMetadata, metadataWriter, purge, threads, this::owns, new PurgeBoundariesOfStore());
        this.visibility = new Visibility(purgeBoundaries, clears);
        this.scans = new ShardScans(memory, reads, visibility, slotMetadata, this::owns);
    }

    // ---- recovery, before the first call

    /** A write found in the log. Blocks when a memtable is full. */
    void replay(long segment, Entry write) {
        greatestReplayedTimestamp =
                Timestamps.max(greatestReplayedTimestamp, write.cell().version().timestamp());
        memory.write(write.key(), write.cell(), segment);
        if (ClearMark.isKey(write.key())) {
            clears.take(write.key(), write.cell());
        }
        if (memory.activeBytes() >= settings.memtableBytes()) {
            memory.freeze();
            flush.flushBlocking();
        }
    }

    /** Puts all that was replayed into tables; false when the disk did not take it. */
    boolean flushReplayed() {
        if (memory.activeBytes() > 0) {
            memory.freeze();
        }
        for (int frozen = memory.frozen(); frozen > 0; frozen--) {
            flush.flushBlocking();
        }
        return memory.frozen() == 0;
    }

    long greatestReplayedTimestamp() {
        return greatestReplayedTimestamp;
    }

    /** Ready to be called. */
    void begin(CommitLog commitLog, Runnable flushed, Runnable raised, Consumer<Boolean> cleared) {
        log.begin(commitLog);
        whenFlushed = flushed;
        whenRaised = raised;
        whenCleared = cleared;
        purgeBoundaries.begin();
        updateOldestNeeded();
    }

    /** Before the first call. */
    void observe(CellObserver cells) {
        observer = cells;
    }

    // ---- reads

    @Override
    public void read(Key key, Consumer<ReadOutcome> then) {
        if (log.isUnderWay(key) || late.isUnderWay(key)) {
            late.whenEnded(key, () -> log.whenApplied(key, () -> readApplied(key, then)));
        } else {
            readApplied(key, then);
        }
    }

    private void readApplied(Key key, Consumer<ReadOutcome> then) {
        if (slotMetadata.isDamaged(key.slot())) {
            then.accept(new ReadOutcome.Refused(StorageFault.DAMAGED, slotMetadata.lineOf(key.slot())));
            return;
        }
        Cell cell = cells.hot(key);
        if (cell != null) {
            counters.recordRowCacheHit();
            then.accept(visibility.found(key, cell));
        } else {
            cells.find(key, outcome -> then.accept(asSeen(key, outcome)));
        }
    }

    @Override
    public ReadOutcome.@Nullable Found readAtOnce(Key key) {
        Cell cell = log.isUnderWay(key) || late.isUnderWay(key) ? null : cells.hot(key);
        if (cell == null) {
            return null;
        }
        counters.recordRowCacheHit();
        return visibility.found(key, cell);
    }

    @Override
    public void expect(List<Key> keys) {
        cells.expect(keys);
    }

    @Override
    public Uses uses() {
        return new RowCacheUses(cells, clears, ownThread);
    }

    /**
     * A table that was asked for may have been set aside meanwhile: then nothing was found where there may have been something. Its slots
     * are refused before it leaves the set, so that whoever has missed it finds them damaged here (invariant 8).
     */
    private ReadOutcome asSeen(Key key, ReadOutcome outcome) {
        if (slotMetadata.isDamaged(key.slot())) {
            return new ReadOutcome.Refused(StorageFault.DAMAGED, slotMetadata.lineOf(key.slot()));
        }
        return switch (outcome) {
            case ReadOutcome.Refused refused -> refused;
            case ReadOutcome.Found found ->
                found.cell() == null ? visibility.nothing(key) : visibility.found(key, found.cell());
        };
    }

    // ---- writes

    @Override
    public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
        if (slotMetadata.isDamaged(key.slot())) {
            refuse(then, StorageFault.DAMAGED, slotMetadata.lineOf(key.slot()));
        } else if (hasRoom(cell, then)) {
            if (purgeBoundaries.isOlder(key.slot(), cell) && !ClearMark.isKey(key)) {
                late.begin(key, ticket -> cells.find(key, held -> decide(ticket, held, cell, durability, then)));
            } else {
                log(key, cell, durability, then);
            }
        }
    }

    /** Refuses a write if too much is waiting already. */
    private boolean hasRoom(Cell cell, Consumer<WriteOutcome> then) {
        boolean isLong = cell.weightBytes() >= LONG_CELL_BYTES;
        if (log.isFull(isLong)) {
            refuse(then, StorageFault.OVERLOADED, log.waiting());
            return false;
        }
        if (memory.frozen() >= (isLong ? MAX_FROZEN_FOR_LONG : MAX_FROZEN)) {
            flush.beginIfDue(this::hasFlushed);
            refuse(then, StorageFault.OVERLOADED, memory.frozen() + " memtables wait for their flush");
            return false;
        }
        if (reads.isFull(late.undecided())) {
            refuse(then, StorageFault.OVERLOADED, reads.backlog());
            return false;
        }
        counters.recordWrite();
        return true;
    }

    private void log(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
        log.add(key, cell, durability, then);
    }

    /**
     * A cell from before the purge boundary is taken only into a key that is held: it may have lost against a deletion that has been forgotten
     * (invariant 5). Decided before it is logged, and no purge boundary can rise between the two, so that whatever is in the log was taken, and a
     * replay need not judge.
     */
    private void decide(
            LateWrites.Ticket ticket,
            ReadOutcome outcome,
            Cell cell,
            Durability durability,
            Consumer<WriteOutcome> then) {
        switch (outcome) {
            case ReadOutcome.Refused refused -> {
                refuse(then, refused.fault(), refused.detail());
                late.decided(ticket);
                late.end(ticket);
            }
            case ReadOutcome.Found found -> {
                Key key = ticket.key();
                long purgeBoundary = purgeBoundaries.of(key.slot());
                boolean isHeld = found.cell() != null && !visibility.isHidden(key, found.cell());
                if (isHeld || !PurgeBoundaries.isOlder(cell, purgeBoundary)) {
                    log(key, cell, durability, merged -> {
                        late.end(ticket);
                        then.accept(merged);
                    });
                    late.decided(ticket);
                } else {
                    then.accept(new WriteOutcome.Held(PurgeBoundaries.tombstone(purgeBoundary)));
                    late.decided(ticket);
                    late.end(ticket);
                }
            }
        }
    }

    @Override
    public void settled(Runnable then) {
        late.whenDecided(() -> log.whenAllApplied(then));
    }

    @Override
    public void promise(long timestamp, Consumer<PromiseOutcome> then) {
        // What is undecided may yet be logged, and has to be before the promise.
        late.whenDecided(() -> {
            if (log.isFull(false)) {
                then.accept(new PromiseOutcome.Refused(StorageFault.OVERLOADED, log.waiting()));
            } else {
                log.promise(timestamp, then);
            }
        });
    }

    private void refuse(Consumer<WriteOutcome> then, StorageFault fault, String detail) {
        counters.recordRefusedWrite();
        then.accept(new WriteOutcome.Refused(fault, detail));
    }

    /** The log is done with a batch: durable now, hence visible now; or not kept. */
    void done(LogBatch batch) {
        log.done(batch, () -> apply(batch));
        if (memory.activeBytes() >= settings.memtableBytes()) {
            memory.freeze();
        }
        flush.beginIfDue(this::hasFlushed);
        updateOldestNeeded();
    }

    private void apply(LogBatch batch) {
        StorageFault fault = batch.fault();
        cells.forEachExpected(batch.writes(), waiting -> {
            if (fault == null) {
                apply(waiting, batch.segment());
            } else {
                refuse(waiting.then(), fault, batch.faultDetail());
            }
        });
    }

    private void apply(LogBatch.Waiting write, long segment) {
        Key key = write.key();
        Cell whole = cells.hot(key);
        if (whole != null && Cell.compare(whole, write.cell()) >= 0) {
            write.then().accept(held(key, whole));
            return;
        }
        Cell former = whole == null && observer != null ? memory.get(key) : whole;
        Cell merged = memory.write(key, write.cell(), segment);
        if (ClearMark.isKey(key) && clears.take(key, merged)) {
            hasCleared(key, ClearMark.isEviction(key, merged.version()));
        }
        // A table that may know more than the written cell may know more than the former one: so they are all among
        // these.
        List<SsTable> suspects = whole == null
                ? tables.suspects(key, WholeCells.leastTimestamp(observer == null ? merged : former))
                : List.of();
        scans.hasChanged(key);
        boolean isGreatest = whole != null || WholeCells.noneReaches(suspects, WholeCells.leastTimestamp(merged));
        if (observer != null && (former == null || Cell.compare(former, merged) < 0)) {
            boolean isSound = !slotMetadata.isDamaged(key.slot());
            if (isSound && suspects.isEmpty()) {
                visibility.tell(observer, key, former, merged);
            } else {
                // No table is asked what was held: that would take a read for each write.
                observer.overwritten(key, merged, isSound && isGreatest && !visibility.isHidden(key, merged));
            }
        }
        if (isGreatest) {
            cells.makeHot(key, merged);
            if (whole != null && clears.hides(key, whole)) {
                cells.rowCache().setUses(Uses.Used.never(key));
            }
            write.then().accept(held(key, merged));
        } else {
            cells.lookUp(key, merged, outcome -> write.then().accept(visibility.held(key, merged, outcome)));
        }
    }

    /** What has been cleared counts from this moment on, for reads and scans alike. */
    private void hasCleared(Key mark, boolean isEviction) {
        whenCleared.accept(isEviction);
        tellOfChange(mark.slot(), ClearMark.lastSlot(mark));
    }

    /** What is read of these slots may be something else from now on. */
    private void tellOfChange(int firstSlot, int lastSlot) {
        if (observer != null) {
            observer.changed(firstSlot, lastSlot);
        }
    }

    /** What is past the purge boundary, or has been cleared, is not held; what stands for it is as great. */
    private WriteOutcome held(Key key, Cell whole) {
        return new WriteOutcome.Held(visibility.shown(key, whole));
    }

    // ---- flushes

    /** Flushes what holds on to log segments older than this, and runs something once that and all before it is in tables. */
    void flushOlderThan(long segment, Runnable then) {
        if (memory.activeIsOlderThan(segment)) {
            memory.freeze();
        }
        flush.whenFlushed(then);
        flush.beginIfDue(this::hasFlushed);
    }

    private void hasFlushed() {
        updateOldestNeeded();
        whenFlushed.run();
    }

    private void updateOldestNeeded() {
        oldestNeeded = Math.min(memory.oldestSegment(), log.oldestUnapplied());
        memoryBytes = memory.bytes();
    }

    /** The oldest log segment this shard would need after a crash. From any thread. */
    long oldestNeeded() {
        return oldestNeeded;
    }

    /** Whether memtables wait for their flush: a good moment for long values to wait as well. From any thread. */
    boolean isBehind() {
        return memoryBytes > 2 * settings.memtableBytes();
    }

    /** Bytes in memtables. From any thread. */
    long memoryBytes() {
        return memoryBytes;
    }

    // ---- scans

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
        scans.scan(firstSlot, lastSlot, after, limit, then);
    }

    // ---- purge boundaries

    PurgeBoundaries purgeBoundaries() {
        return purgeBoundaries;
    }

    private final class PurgeBoundariesOfStore implements ShardPurgeBoundaries.Host {

        @Override
        public void whenAllDurable(Runnable then) {
            settled(() -> log.syncSoon(then));
        }

        @Override
        public void raised(int firstSlot, int lastSlot, long highest) {
            whenRaised.run();
            if (observer != null && mayBePast(highest)) {
                observer.changed(firstSlot, lastSlot);
            }
        }
    }

    private boolean mayBePast(long purgeBoundary) {
        return memory.oldestDeath() < purgeBoundary
                || tables.tables().stream()
                        .anyMatch(table -> table.facts().deaths().oldest() < purgeBoundary);
    }

    /** Notes the purge boundaries; calls back when every write that may have been judged by former ones is applied. */
    void prepareToPurge(Runnable then) {
        purgeBoundaries.note();
        settled(then);
    }

    /** What was noted counts for compactions. */
    void allowPurge() {
        purgeBoundaries.allowPurge();
    }

    // ---- damage

    Rebuild rebuild() {
        return rebuild;
    }

    /** A table that held cells of these slots has been set aside; the slots are refused already. */
    void lost(int firstSlot, int lastSlot) {
        reads.tableLost();
        slotMetadata.hasLeft(firstSlot, lastSlot, this::owns);
        boolean isMine = false;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (owns(slot)) {
                isMine = true;
                purgeBoundaries.forget(slot);
            }
        }
        if (!isMine) {
            return;
        }
        cells.forgetHot();
        tellOfChange(firstSlot, lastSlot);
        rebuild.hasLost();
    }

    private boolean owns(int slot) {
        return settings.shardOfSlot().applyAsInt(slot) == index;
    }

    /** Rebuilds this shard's damaged slots with cells from the other replicas. */
    private final class ShardRebuild implements Rebuild {

        /** Callbacks of rebuilds that ended while the damaged table was still live, and so must be repeated. */
        private final List<Runnable> rebuiltInVain = new ArrayList<>();

        private @Nullable Runnable whenDue;

        /** A damaged table has been set aside, and with it slots of this shard. */
        void hasLost() {
            if (whenDue != null) {
                whenDue.run();
            }
            List<Runnable> inVain = List.copyOf(rebuiltInVain);
            rebuiltInVain.clear();
            inVain.forEach(Runnable::run);
        }

        @Override
        public boolean isDue(int slot) {
            return slotMetadata.isDamaged(slot);
        }

        @Override
        public void whenDue(Runnable then) {
            whenDue = then;
            for (int slot = 0; slot < Slots.COUNT; slot++) {
                if (owns(slot) && slotMetadata.isDamaged(slot)) {
                    then.run();
                    return;
                }
            }
        }

        @Override
        public void write(Key key, Cell cell, Consumer<WriteOutcome> then) {
            // However old: of what the other owners hold, this slot's purge boundary says nothing.
            if (hasRoom(cell, then)) {
                log(key, cell, Durability.FSYNC, then);
            }
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
            scans.scanAll(firstSlot, lastSlot, after, limit, then);
        }

        @Override
        public void done(int firstSlot, int lastSlot, Runnable then) {
            settled(() -> {
                boolean isMended = slotMetadata.mend(
                        firstSlot,
                        lastSlot,
                        ShardStore.this::owns,
                        () -> threads.toShard(index, () -> mended(firstSlot, lastSlot, then)));
                if (isMended) {
                    metadataWriter.writeSoon();
                } else {
                    rebuiltInVain.add(() -> dueAgain(then));
                }
            });
        }

        private void mended(int firstSlot, int lastSlot, Runnable then) {
            boolean isDueAgain = slotMetadata.serve(firstSlot, lastSlot, ShardStore.this::owns);
            // Scans see them again.
            tellOfChange(firstSlot, lastSlot);
            if (isDueAgain) {
                dueAgain(then);
            } else {
                then.run();
            }
        }

        /** First the answer, so that whoever has rebuilt is free to begin once more. */
        private void dueAgain(Runnable then) {
            then.run();
            if (whenDue != null) {
                whenDue.run();
            }
        }
    }
}

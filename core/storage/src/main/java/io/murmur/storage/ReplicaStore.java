package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.peer.LogPosition;
import io.murmur.spi.CellObserver;
import io.murmur.spi.CurrentVersion;
import io.murmur.spi.DeadlineIndex;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.RangeTombstones;
import io.murmur.spi.Rebuild;
import io.murmur.spi.RepairWatermarks;
import io.murmur.spi.Storage;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.compaction.CompactionStrategy;
import io.murmur.storage.compaction.Garbage;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import io.murmur.storage.compaction.TombstonePurge;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.legacy.Format7Intents;
import io.murmur.storage.log.CommitLog;
import io.murmur.storage.log.LogBatch;
import io.murmur.storage.log.LogReplay;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.slot.SlotMetadataWriter;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.DamagedTableException;
import io.murmur.storage.sstable.Manifest;
import io.murmur.storage.sstable.SavedFile;
import io.murmur.storage.sstable.Scrub;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the data of all shards in one directory, as a log-structured merge store with a commit log, memtables and
 * immutable MapDB SSTables.
 *
 * <p>The commit log provides durability. A full memtable is flushed to an SSTable, a log segment is deleted once all
 * its writes are in SSTables, and SSTables are compacted in the background. None of this blocks reads.
 */
public final class ReplicaStore implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaStore.class);

    /** Delay before cleared cells are compacted away. Further clears within it share the compaction. */
    private static final Duration COMPACTION_DELAY_AFTER_CLEAR = Duration.ofSeconds(1);

    /** Delay before evicted cells are compacted away. Longer, because evictions are frequent. */
    private static final Duration COMPACTION_DELAY_AFTER_EVICTION = Duration.ofSeconds(30);

    /** Segments beyond the log's limit: the one that exceeds it, and two that are written during the flush. */
    private static final int EXTRA_LOG_FILES = 3;

    private final StoreSettings settings;
    private final StoreThreads threads;
    private final SsTableSet tables;
    private final DamageHandler damageHandler;
    private final CommitLog log;
    private final ProgressFile progress;
    private final List<ShardStore> shards = new ArrayList<>();
    private final StoreCounters counters = new StoreCounters();
    private final SlotMetadata slotMetadata;
    private final SlotMetadataWriter metadataWriter;
    private final RangeTombstoneIndex clears = new RangeTombstoneIndex();
    private final TombstonePurge purge = new TombstonePurge(clears);
    private final PurgeCycle purgeCycle;
    private final IdleFlush idleFlush;
    private final Garbage garbage;
    private final GarbageCheck garbageCheck;
    private final BackgroundJobs jobs = new BackgroundJobs();
    private final CompactionStrategy compactions;
    private final RangeRemover remover;
    private final DiskSpace space;
    private final SpaceReclaimer reclaimer;
    private volatile GrowthRule growth = (key, stored, written) -> true;
    private final long greatestTimestamp;
    private final long greatestPromise;
    private boolean intervalSyncIsDue;
    private final AtomicBoolean clearIsDue = new AtomicBoolean();
    private final AtomicBoolean evictionIsDue = new AtomicBoolean();
    private final AtomicBoolean deletionIsDue = new AtomicBoolean();

    private ReplicaStore(StoreSettings settings, Disk disk, Clock clock, StoreThreads threads, Fatal fatal)
            throws IOException {
        this.settings = settings;
        this.threads = threads;
        this.space = new DiskSpace(disk, settings.freeDiskFloor(), this::reclaimSpace);
        this.progress = new ProgressFile(disk);
        Manifest manifest = new Manifest(disk, fatal, progress);
        this.slotMetadata = SlotMetadata.open(disk, fatal, progress, manifest.checkVersion());
        this.tables = SsTableSet.open(disk, manifest, counters, slotMetadata);
        this.damageHandler = new DamageHandler(tables, slotMetadata, threads, jobs, counters, this::tableLost);
        this.metadataWriter = new SlotMetadataWriter(slotMetadata, threads, jobs);
        slotMetadata.onWatermarksSet(metadataWriter::writeSoon);
        for (int index = 0; index < settings.shards(); index++) {
            shards.add(new ShardStore(
                    index,
                    settings,
                    clock,
                    threads,
                    tables,
                    jobs,
                    slotMetadata,
                    metadataWriter,
                    damageHandler,
                    purge,
                    clears,
                    space,
                    (key, stored, written) -> growth.grows(key, stored, written),
                    counters));
        }
        // Load range tombstones first, because log replay may flush memtables.
        for (SsTable table : tables.tables()) {
            table.stats()
                    .caches()
                    .rangeTombstones()
                    .forEach(rangeTombstone -> clears.add(rangeTombstone.key(), rangeTombstone.cell()));
        }
        LogReplay.Replayed replayed = replayLog(disk);
        progress.setLog(replayed.segments().isEmpty() ? 0 : replayed.segments().getFirst(), replayed.end());
        // No rebuild has started yet.
        slotMetadata.resetRebuildState();
        CommitLog.Callbacks callbacks = new CommitLog.Callbacks(
                this::onBatchDone, this::oldestNeededSegment, this::flushOldMemtables, this::segmentsDeleted);
        this.log = new CommitLog(
                disk,
                progress,
                settings.logSegmentBytes(),
                () -> logSegments() + EXTRA_LOG_FILES,
                space,
                clock,
                threads.log(),
                fatal,
                counters,
                replayed,
                callbacks);
        this.idleFlush = new IdleFlush(shards, threads, counters, log::deleteSparesSoon);
        this.garbage = new Garbage(tables, clears, space);
        this.compactions = new CompactionStrategy(
                settings.memtableBytes(),
                tables,
                threads.background(),
                jobs,
                damageHandler,
                purge,
                garbage,
                space,
                counters);
        this.garbageCheck = new GarbageCheck(shards, threads, jobs, garbage, compactions);
        this.purgeCycle = new PurgeCycle(
                shards, threads, jobs, settings.purgeInterval(), log, tables, purge, compactions::startIfNeeded);
        this.remover =
                new RangeRemover(shards, threads, jobs, tables, space, purge, purgeCycle, compactions, damageHandler);
        this.reclaimer = new SpaceReclaimer(space, threads, jobs, purgeCycle, compactions, counters);
        this.greatestPromise = replayed.promised();
        long greatest = greatestPromise;
        for (SsTable table : tables.tables()) {
            greatest = Timestamps.max(greatest, table.stats().greatestTimestamp());
        }
        for (ShardStore shard : shards) {
            greatest = Timestamps.max(greatest, shard.greatestReplayedTimestamp());
            shard.start(log, compactions::writeDelay, this::onFlushed, purgeCycle::onBoundaryRaised, this::onCleared);
            shard.onManyReads(compactions::startIfSearchedOften);
        }
        this.greatestTimestamp = greatest;
        // A process that repeatedly crashes before its first flush must not accumulate SSTables.
        compactions.startIfNeeded();
        garbageCheck.schedule();
        new Scrub(tables, threads, jobs, counters, damageHandler, clock).start();
        if (slotMetadata.hasPurgeBoundaries()) {
            purgeCycle.onBoundaryRaised();
        }
    }

    private LogReplay.Replayed replayLog(Disk disk) throws IOException {
        StoreReplay replay = new StoreReplay(this::shardOf);
        LogReplay.Replayed replayed = LogReplay.replay(disk, progress, replay);
        if (!replayed.damage().isEmpty()) {
            replay.discardVotes();
            replayed = quarantineLog(disk, replayed);
        }
        Set<Key> keys = new TreeSet<>(replay.keysWithIntents());
        keys.addAll(tables.keysWithPossibleIntents());
        Format7Intents intents = Format7Intents.find(keys, this::readBlocking);
        if (!intents.votes().isEmpty()) {
            replayed = LogReplay.append(disk, replayed, intents.writes(), intents.votes(), replay);
        }
        replay.restoreVotes();
        return replayed;
    }

    private ShardStore shardOf(int slot) {
        return shards.get(settings.shardOfSlot().applyAsInt(slot));
    }

    private @Nullable Cell readBlocking(Key key) throws IOException {
        try {
            Cell cell = Cell.merge(shardOf(key.slot()).unflushedCell(key), tables.get(key, tables.candidates(key, 0)));
            return cell == null || clears.hides(key, cell) ? null : cell;
        } catch (DamagedTableException e) {
            // The next read of the key finds the damage again, and starts a rebuild.
            return null;
        }
    }

    /** Notifies every shard that a damaged SSTable covering these slots has been removed. Thread-safe. */
    private void tableLost(int firstSlot, int lastSlot) {
        threads.forEachShard(shards, shard -> shard.onSsTableLost(firstSlot, lastSlot));
    }

    private void reclaimSpace() {
        reclaimer.schedule();
    }

    /**
     * Recovers from a damaged commit log. A corrupt record could have contained any key, so all slots are marked
     * damaged. Readable writes are flushed to SSTables, so that the log can restart empty.
     */
    private LogReplay.Replayed quarantineLog(Disk disk, LogReplay.Replayed replayed) throws IOException {
        for (String line : replayed.damage()) {
            LOG.error("{}", line);
            slotMetadata.markDamaged(0, Slots.COUNT - 1, line);
        }
        slotMetadata.write();
        for (ShardStore shard : shards) {
            if (!shard.flushReplayed()) {
                throw new IOException(
                        "the commit log is damaged (" + replayed.damage().get(0)
                                + "), and its readable writes could not be flushed; free disk space and restart");
            }
        }
        return LogReplay.discardSegments(disk, replayed);
    }

    /**
     * Opens the store and recovers its data. Performs blocking I/O. The store needs exclusive use of the disk.
     *
     * @throws IOException if the disk cannot be read, or the manifest or slot metadata is missing or outdated. Damaged data does
     *     not throw: the store rejects requests for the affected slots until they are rebuilt.
     */
    public static ReplicaStore open(StoreSettings settings, Disk disk, Clock clock, StoreThreads threads, Fatal fatal)
            throws IOException {
        return new ReplicaStore(settings, disk, clock, threads, fatal);
    }

    /** Returns a shard's storage, for use on that shard's thread. */
    public Storage shard(int index) {
        return shards.get(index);
    }

    /** Registers the observer of a shard's changes. Call it at most once, before the shard's first operation. */
    public void observe(int shard, CellObserver observer) {
        shards.get(shard).observe(observer);
    }

    /**
     * Lets compaction replace expired values with {@linkplain io.murmur.model.ExpiredStub stubs}. Thread-safe.
     *
     * @param cutoff returns the time, in epoch milliseconds, before which a value must have expired, or 0 to keep all
     *     values; must be thread-safe
     */
    public void setExpiryCutoff(LongSupplier cutoff) {
        garbage.setExpiryCutoff(cutoff);
    }

    /**
     * Lets the commit log reuse the files of old segments. Thread-safe.
     *
     * @param salts a generator that only the store uses, and whose numbers clients cannot predict
     */
    public void recycleLogSegments(RandomGenerator salts) {
        log.startRecycling(salts);
    }

    /** Sets the rule that selects the values to accept below the free-disk floor. By default, there are none. */
    public void setGrowthRule(GrowthRule rule) {
        growth = rule;
    }

    /**
     * Measures the free disk space, so that an idle store notices when other files have filled the disk. Performs
     * blocking I/O. Thread-safe.
     */
    public void checkDiskSpace() {
        reclaimer.measure();
    }

    /** Returns the measurements of the disk. Thread-safe. */
    public DiskSpace diskSpace() {
        return space;
    }

    /** Returns the highest ballot timestamp promised before the store was opened, or 0 if none. */
    public long greatestPromise() {
        return greatestPromise;
    }

    /** Returns the highest timestamp stored or promised before the store was opened, or 0 if none. */
    public long greatestTimestamp() {
        return greatestTimestamp;
    }

    /** Returns a shard's index by deadline, for use on that shard's thread. */
    public DeadlineIndex deadlines(int shard) {
        return shards.get(shard).deadlines();
    }

    /** Returns a shard's purge boundaries, for use on that shard's thread. */
    public PurgeBoundaries purgeBoundaries(int shard) {
        return shards.get(shard).purgeBoundaries();
    }

    /** Returns the repair watermarks of all shards. Thread-safe. */
    public RepairWatermarks repairWatermarks() {
        return slotMetadata;
    }

    /** Returns the highest purge boundary that a shard has had since the store was opened. Call it on its thread. */
    public long highestPurgeBoundary(int shard) {
        return shards.get(shard).purgeBoundaries().highestEver();
    }

    /** Returns the range tombstones of all shards. They may be used on any thread. */
    public RangeTombstones rangeTombstones() {
        return clears;
    }

    /** Returns the interface for rebuilding a shard's damaged slots, for use on that shard's thread. */
    public Rebuild rebuild(int shard) {
        return shards.get(shard).rebuild();
    }

    /**
     * Takes a snapshot: flushes all memtables, and hard-links all SSTable files into a directory, where compaction does
     * not affect them. Thread-safe.
     *
     * @param folder an empty directory on the same file system as the data
     * @return the files; fails if the store has {@link #damage}, because they would lack acknowledged writes
     */
    public CompletableFuture<List<SavedFile>> snapshot(Path folder) {
        try {
            // A rebuild that ends after the flush leaves its data in the memtables.
            requireUndamaged();
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        CompletableFuture<List<SavedFile>> saved = new CompletableFuture<>();
        threads.runOnEachShard(
                shards,
                (shard, done) -> shard.flushOlderThan(Long.MAX_VALUE, done),
                () -> threads.background().execute(() -> link(folder, saved)));
        return saved;
    }

    private void link(Path folder, CompletableFuture<List<SavedFile>> saved) {
        if (!jobs.tryStart()) {
            saved.completeExceptionally(new IOException("the node is shutting down"));
            return;
        }
        try {
            List<SavedFile> files = tables.link(folder);
            requireUndamaged();
            saved.complete(files);
        } catch (IOException | RuntimeException e) {
            if (e instanceof DamagedTableException damaged) {
                damageHandler.report(damaged.number(), "a snapshot could not read an SSTable: " + damaged.getMessage());
            }
            saved.completeExceptionally(e);
        } finally {
            jobs.finish();
        }
    }

    private void requireUndamaged() throws IOException {
        List<String> damage = damage();
        if (!damage.isEmpty()) {
            throw new IOException("a snapshot would be incomplete: " + damage.getFirst());
        }
    }

    /** Returns the remover of data that this node no longer owns. Thread-safe. */
    public RangeRemover remover() {
        return remover;
    }

    /** Returns the record of the current version of the node's votes on the ring. Thread-safe. */
    public CurrentVersion versionOfVotes() {
        return progress.versionOf(ProgressFile.Metadata.VOTES);
    }

    /** Returns the position up to which the commit log is durable. Thread-safe. */
    public LogPosition logEnd() {
        return progress.logEnd();
    }

    /**
     * Rejects requests for all slots until they are rebuilt, as if an SSTable with all slots were damaged. Thread-safe.
     *
     * @param callback called on a shard's thread once the damage is durable and applies to all shards
     */
    public void markAllDamaged(String cause, Runnable callback) {
        slotMetadata.markDamagedByLiveSsTable(0, Slots.COUNT - 1, cause);
        slotMetadata.afterWrite(() -> {
            tableLost(0, Slots.COUNT - 1);
            threads.runOnEachShard(shards, (shard, done) -> done.run(), callback);
        });
        metadataWriter.writeSoon();
    }

    /** Returns one message for each data loss that has not been rebuilt yet. Thread-safe. */
    public List<String> damage() {
        return slotMetadata.damageMessages();
    }

    /** Returns whether any shard receives writes faster than it can flush them. Thread-safe. */
    public boolean isBehind() {
        return shards.stream().anyMatch(ShardStore::isBehind);
    }

    /** Returns the store's metrics. Thread-safe. */
    public StoreCounters counters() {
        counters.updateMemtableBytes(
                shards.stream().mapToLong(ShardStore::memtableBytes).sum());
        return counters;
    }

    /** Hands a finished batch back to its shard. Runs on the log thread. */
    private void onBatchDone(LogBatch batch) {
        boolean syncLater = batch.needsLaterSync();
        ShardStore shard = shards.get(batch.shard());
        threads.runOnShard(batch.shard(), () -> {
            shard.onBatchDone(batch);
            idleFlush.onWrite(shard);
        });
        if (syncLater) {
            threads.runOnShard(0, this::syncAfterInterval);
        }
    }

    /** Schedules the periodic fsync. Runs on shard 0's thread, which owns the timers. */
    private void syncAfterInterval() {
        if (!intervalSyncIsDue) {
            intervalSyncIsDue = true;
            threads.timers().after(settings.syncInterval(), () -> {
                intervalSyncIsDue = false;
                log.syncSoon(() -> {});
            });
        }
    }

    /**
     * Schedules a compaction after a cache was cleared or evicted by age. It is delayed because the range tombstones of
     * other partitions usually follow. Thread-safe.
     */
    private void onCleared(boolean isEviction) {
        if (isEviction) {
            scheduleOnce(deletionIsDue, COMPACTION_DELAY_AFTER_CLEAR, compactions::startIfAnyIsCleared);
            scheduleOnce(evictionIsDue, COMPACTION_DELAY_AFTER_EVICTION, this::compactCleared);
        } else {
            scheduleOnce(clearIsDue, COMPACTION_DELAY_AFTER_CLEAR, this::compactCleared);
        }
    }

    private void compactCleared() {
        purge.startRound(tables.tables());
        compactions.startIfNeeded();
    }

    private void scheduleOnce(AtomicBoolean isDue, Duration delay, Runnable task) {
        if (isDue.compareAndSet(false, true)) {
            threads.runOnShard(
                    0,
                    () -> threads.timers().after(delay, () -> {
                        isDue.set(false);
                        task.run();
                    }));
        }
    }

    private long oldestNeededSegment() {
        long oldest = Long.MAX_VALUE;
        for (ShardStore shard : shards) {
            oldest = Math.min(oldest, shard.oldestNeededSegment());
        }
        return oldest;
    }

    /** Flushes memtables with old writes, so that their log segments can be deleted. */
    private void flushOldMemtables() {
        long newest = log.segment();
        threads.forEachShard(shards, shard -> {
            // Small memtables must not pile up behind a slow flush, because the shard would reject writes.
            int retained = shard.isFlushing() ? settings.logSegments(Long.MAX_VALUE) : logSegments();
            shard.flushOlderThan(newest - retained, () -> {});
        });
    }

    private int logSegments() {
        return settings.logSegments(counters.tableBytes());
    }

    private void segmentsDeleted(long oldestSegment) {
        purgeCycle.onSegmentsDeleted(oldestSegment);
    }

    private void onFlushed() {
        log.deleteUnneededSoon();
        garbageCheck.schedule();
        compactions.startIfNeeded();
    }

    /**
     * Waits for background jobs, syncs the commit log and closes all files. Memtables need no flush, because the log
     * has their writes. Call it after every shard's last operation. Blocks, so never call it on one of the store's
     * threads.
     */
    @Override
    public void close() {
        jobs.close();
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        threads.log().execute(() -> {
            log.close();
            done.complete(null);
        });
        done.join();
        tables.close();
        progress.close();
    }
}

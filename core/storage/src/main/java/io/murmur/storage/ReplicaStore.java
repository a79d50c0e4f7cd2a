package io.murmur.storage;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Disk;
import io.murmur.cluster.Fatal;
import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Rebuild;
import io.murmur.cluster.Storage;
import io.murmur.model.Clock;
import io.murmur.model.Slots;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.compaction.Clears;
import io.murmur.storage.compaction.CompactionSchedule;
import io.murmur.storage.compaction.Purge;
import io.murmur.storage.log.CommitLog;
import io.murmur.storage.log.LogBatch;
import io.murmur.storage.log.LogReplay;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.runtime.StoreThreads;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.slot.SlotMetadataWriter;
import io.murmur.storage.sstable.DamageHandler;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All shards' data in one folder: a log-structured store of a commit log, memtables, and write-once MapDB tables.
 *
 * <p>Durability rests on the log; MapDB holds what is at rest. A memtable becomes a table when it is large; log segments go when all
 * their writes are in tables; tables are merged in the background. Reads never wait for any of it.
 */
public final class ReplicaStore implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaStore.class);

    /** So long after a clear its cells begin to leave the tables; further clears until then are one with it. */
    private static final Duration CLEAR_PAUSE = Duration.ofSeconds(1);

    /** The same after an eviction, which the next one follows soon. */
    private static final Duration EVICTION_PAUSE = Duration.ofSeconds(30);

    private final StoreSettings settings;
    private final StoreThreads threads;
    private final SsTableSet tables;
    private final CommitLog log;
    private final List<ShardStore> shards = new ArrayList<>();
    private final StoreCounters counters = new StoreCounters();
    private final SlotMetadata slotMetadata;
    private final Clears clears = new Clears();
    private final Purge purge = new Purge(clears);
    private final PurgeCycle purges;
    private final IdleFlush idleFlush;
    private final BackgroundJobs jobs = new BackgroundJobs();
    private final CompactionSchedule compactions;
    private final long greatestTimestamp;
    private final long greatestPromise;
    private boolean intervalSyncIsDue;
    private final AtomicBoolean clearIsDue = new AtomicBoolean();
    private final AtomicBoolean evictionIsDue = new AtomicBoolean();

    private ReplicaStore(StoreSettings settings, Disk disk, Clock clock, StoreThreads threads, Fatal fatal)
            throws IOException {
        this.settings = settings;
        this.threads = threads;
        this.idleFlush = new IdleFlush(shards, threads, counters);
        Manifest manifest = new Manifest(disk, fatal);
        this.slotMetadata = SlotMetadata.open(disk, fatal, manifest.checkVersion());
        this.tables = SsTableSet.open(disk, manifest, counters, slotMetadata);
        DamageHandler losses = new DamageHandler(tables, slotMetadata, threads, jobs, counters, this::tableLost);
        SlotMetadataWriter metadataWriter = new SlotMetadataWriter(slotMetadata, threads, jobs);
        for (int index = 0; index < settings.shards(); index++) {
            shards.add(new ShardStore(
                    index,
                    settings,
                    threads,
                    tables,
                    jobs,
                    slotMetadata,
                    metadataWriter,
                    losses,
                    purge,
                    clears,
                    counters));
        }
        // Before the log is replayed, whose memtables may be flushed on the way.
        for (SsTable table : tables.tables()) {
            table.facts().caches().marks().forEach(mark -> clears.take(mark.key(), mark.cell()));
        }
        LogReplay.Replayed replayed = LogReplay.replay(
                disk,
                (segment, write) -> shards.get(
                                settings.shardOfSlot().applyAsInt(write.key().slot()))
                        .replay(segment, write));
        if (!replayed.damage().isEmpty()) {
            replayed = setLogAside(disk, replayed);
        }
        // Nobody has begun to rebuild anything yet.
        slotMetadata.beginAnew();
        CommitLog.Callbacks callbacks = new CommitLog.Callbacks(
                this::giveBack, this::oldestNeeded, this::flushOldMemoryTables, this::segmentsDeleted);
        this.log = new CommitLog(
                disk,
                settings.logSegmentBytes(),
                settings.freeDiskFloor(),
                clock,
                threads.log(),
                fatal,
                counters,
                replayed,
                callbacks);
        this.compactions = new CompactionSchedule(tables, threads.background(), jobs, losses, purge, counters);
        this.purges = new PurgeCycle(
                shards, threads, jobs, settings.purgeInterval(), log, tables, purge, compactions::beginIfDue);
        this.greatestPromise = replayed.promised();
        long greatest = greatestPromise;
        for (SsTable table : tables.tables()) {
            greatest = Timestamps.max(greatest, table.facts().greatestTimestamp());
        }
        for (ShardStore shard : shards) {
            greatest = Timestamps.max(greatest, shard.greatestReplayedTimestamp());
            shard.begin(log, this::hasFlushed, purges::raisedSoon, this::hasCleared);
        }
        this.greatestTimestamp = greatest;
        // A process that dies again and again before its first flush must not pile up tables.
        compactions.beginIfDue();
        new Scrub(tables, threads, jobs, counters, losses).begin();
        if (hasPurgeBoundaries()) {
            purges.raisedSoon();
        }
    }

    /** Notifies every shard that a damaged table with these slots has been removed. Thread-safe. */
    private void tableLost(int firstSlot, int lastSlot) {
        for (int index = 0; index < shards.size(); index++) {
            ShardStore shard = shards.get(index);
            threads.toShard(index, () -> shard.lost(firstSlot, lastSlot));
        }
    }

    private boolean hasPurgeBoundaries() {
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            if (slotMetadata.purgeBoundary(slot) > PurgeBoundaries.NONE) {
                return true;
            }
        }
        return false;
    }

    /**
     * Which keys a broken record held cannot be told from what is left of it: any. What could be read goes into tables, so that the log can
     * begin anew behind the damage.
     */
    private LogReplay.Replayed setLogAside(Disk disk, LogReplay.Replayed replayed) throws IOException {
        for (String line : replayed.damage()) {
            LOG.error("{}", line);
            slotMetadata.lose(0, Slots.COUNT - 1, line);
        }
        slotMetadata.write();
        for (ShardStore shard : shards) {
            if (!shard.flushReplayed()) {
                throw new IOException(
                        "the commit log is damaged (" + replayed.damage().get(0)
                                + "), and what is left of it could not be put into tables; make room on the disk");
            }
        }
        return LogReplay.setAside(disk, replayed);
    }

    /**
     * Recovers what the disk holds. Blocks; nothing else may use the disk from now on.
     *
     * @throws IOException when the disk cannot be read, or it is not known what counts on it; damage to the data itself does not throw, it
     *     makes the replica refuse the slots that may have lost some until they are rebuilt
     */
    public static ReplicaStore open(StoreSettings settings, Disk disk, Clock clock, StoreThreads threads, Fatal fatal)
            throws IOException {
        return new ReplicaStore(settings, disk, clock, threads, fatal);
    }

    /** One shard's view, for use on its own thread. */
    public Storage shard(int index) {
        return shards.get(index);
    }

    /** From now on the observer is told of each change to what a shard holds. Once at most, before that shard's first call. */
    public void observe(int shard, CellObserver observer) {
        shards.get(shard).observe(observer);
    }

    /** The greatest timestamp of a ballot ever promised, as of opening; 0 when there was none. */
    public long greatestPromise() {
        return greatestPromise;
    }

    /** The greatest timestamp ever held or promised, as of opening; 0 when there was none. */
    public long greatestTimestamp() {
        return greatestTimestamp;
    }

    /** One shard's purge boundaries, for use on its own thread. */
    public PurgeBoundaries purgeBoundaries(int shard) {
        return shards.get(shard).purgeBoundaries();
    }

    /** One shard's slots that have lost cells, for use on its own thread. */
    public Rebuild rebuild(int shard) {
        return shards.get(shard).rebuild();
    }

    /**
     * Puts all that has been written into tables, and links the files of all tables into a folder: they stay there as they are, whatever becomes of the
     * tables. From any thread.
     *
     * @param folder an empty one of the same file system as the data
     */
    public CompletableFuture<List<SavedFile>> save(Path folder) {
        CompletableFuture<List<SavedFile>> saved = new CompletableFuture<>();
        AtomicInteger missing = new AtomicInteger(shards.size());
        for (int index = 0; index < shards.size(); index++) {
            ShardStore shard = shards.get(index);
            threads.toShard(
                    index,
                    () -> shard.flushOlderThan(Long.MAX_VALUE, () -> {
                        if (missing.decrementAndGet() == 0) {
                            threads.background().execute(() -> link(folder, saved));
                        }
                    }));
        }
        return saved;
    }

    private void link(Path folder, CompletableFuture<List<SavedFile>> saved) {
        if (!jobs.begin()) {
            saved.completeExceptionally(new IOException("the node stops"));
            return;
        }
        try {
            saved.complete(tables.link(folder));
        } catch (IOException | RuntimeException e) {
            saved.completeExceptionally(e);
        } finally {
            jobs.end();
        }
    }

    /** What was found damaged and is not yet rebuilt, one line each; empty when all is well. From any thread. */
    public List<String> damage() {
        return slotMetadata.lines();
    }

    /** Whether writes come faster to a shard than its memtables are flushed. From any thread. */
    public boolean isBehind() {
        return shards.stream().anyMatch(ShardStore::isBehind);
    }

    /** What the store has done. From any thread. */
    public StoreCounters counters() {
        long bytes = 0;
        for (ShardStore shard : shards) {
            bytes += shard.memoryBytes();
        }
        counters.updateMemtableBytes(bytes);
        return counters;
    }

    /** On the log's thread. */
    private void giveBack(LogBatch batch) {
        boolean syncLater = batch.needsLaterSync();
        ShardStore shard = shards.get(batch.shard());
        threads.toShard(batch.shard(), () -> {
            shard.done(batch);
            idleFlush.written(shard);
        });
        if (syncLater) {
            threads.toShard(0, this::syncAfterInterval);
        }
    }

    /** On shard 0's thread, which owns the timers. */
    private void syncAfterInterval() {
        if (!intervalSyncIsDue) {
            intervalSyncIsDue = true;
            threads.timers().after(settings.syncInterval(), () -> {
                intervalSyncIsDue = false;
                log.syncSoon(() -> {});
            });
        }
    }

    /** Something has been cleared: all partitions of a cache, mostly, one after the other. From any thread. */
    private void hasCleared(boolean isEviction) {
        AtomicBoolean isDue = isEviction ? evictionIsDue : clearIsDue;
        if (isDue.compareAndSet(false, true)) {
            threads.toShard(
                    0,
                    () -> threads.timers().after(isEviction ? EVICTION_PAUSE : CLEAR_PAUSE, () -> {
                        isDue.set(false);
                        purge.begin(tables.tables());
                        compactions.beginIfDue();
                    }));
        }
    }

    private long oldestNeeded() {
        long oldest = Long.MAX_VALUE;
        for (ShardStore shard : shards) {
            oldest = Math.min(oldest, shard.oldestNeeded());
        }
        return oldest;
    }

    /** A shard that is written seldom would hold on to log segments for long. */
    private void flushOldMemoryTables() {
        long segment = log.segment() - settings.maxLogSegments();
        for (int index = 0; index < shards.size(); index++) {
            ShardStore shard = shards.get(index);
            threads.toShard(index, () -> shard.flushOlderThan(segment, () -> {}));
        }
    }

    private void segmentsDeleted(long oldestSegment) {
        purges.deletedSoon(oldestSegment);
    }

    private void hasFlushed() {
        log.deleteUnneededSoon();
        compactions.beginIfDue();
    }

    /**
     * Waits for what is under way in the background, syncs the log and closes the files. To be called after the last call of every shard;
     * blocks, so not on any of the store's threads. Nothing need be flushed: the log has it.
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
    }
}

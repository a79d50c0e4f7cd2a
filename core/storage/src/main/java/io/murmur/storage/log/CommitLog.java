package io.murmur.storage.log;

import io.murmur.model.Clock;
import io.murmur.model.Invariants;
import io.murmur.model.Units;
import io.murmur.peer.LogPosition;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.storage.cell.Timestamps;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreCounters;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The write-ahead log. Appends the queued batches of all shards to a segment file with one write and one fsync (group
 * commit).
 *
 * <p>Below the free-disk floor, only the writes that {@link DiskSpace} allows are logged.
 *
 * <p>Each batch is handed back once it is stored or has failed. After a full disk, the log continues in a new segment
 * as soon as there is space. A failed fsync stops the node and is never retried (invariant 8): the kernel may have
 * dropped the dirty pages and would report the next fsync as successful ("Can applications recover from fsync
 * failures?", USENIX ATC 2020).
 *
 * <p>Shards call {@link #append}. All I/O runs on the log thread.
 */
public final class CommitLog {

    public static final String FOLDER = "log";

    private static final int INITIAL_BUFFER_BYTES = 256 << 10;
    /** Largest write buffer that is reused. Fits one value of the maximum size. */
    private static final int MAX_RETAINED_BUFFER_BYTES = 9 << 20;

    /** For larger group commits, preallocating with zeros costs more than it saves. */
    private static final int SMALL_GROUP_BYTES = 32 << 10;

    private final Disk disk;
    private final ProgressFile progress;
    private final int segmentBytes;
    private final Clock clock;
    private final Executor executor;
    private final Fatal fatal;
    private final StoreCounters counters;
    private final DiskSpace space;
    private final Callbacks callbacks;

    private final Queue<LogBatch> queue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Runnable drainQueue = this::drainQueue;

    private final List<Long> segments;
    private final SpareSegments spares;
    /** Generates the salts of new segments, or is null while their files may not be reused. */
    private volatile @Nullable RandomGenerator salts;

    private Disk.@Nullable Appender appender;
    private volatile long segment;
    private long segmentId;
    private long previousSegmentLength;
    private long syncedLength;
    /** End offset of the last complete record in the current segment. */
    private long validLength;
    /** The greatest timestamp promised so far. */
    private long promised;

    private boolean stopped;
    private ByteBuffer buffer = ByteBuffer.allocateDirect(INITIAL_BUFFER_BYTES);

    /**
     * Creates a log that continues after the replayed segments. The first append starts a new segment.
     *
     * @param segmentBytes size at which a new segment is started
     * @param maxFiles supplies the number of files up to which those of obsolete segments are kept for reuse
     * @param replayed the existing segments, and the valid length of the last one
     */
    public CommitLog(
            Disk disk,
            ProgressFile progress,
            int segmentBytes,
            IntSupplier maxFiles,
            DiskSpace space,
            Clock clock,
            Executor executor,
            Fatal fatal,
            StoreCounters counters,
            LogReplay.Replayed replayed,
            Callbacks callbacks) {
        this.disk = disk;
        this.progress = progress;
        this.segmentBytes = segmentBytes;
        this.clock = clock;
        this.executor = executor;
        this.fatal = fatal;
        this.counters = counters;
        this.callbacks = callbacks;
        this.segments = new ArrayList<>(replayed.segments());
        this.spares = new SpareSegments(disk, space, segmentBytes, maxFiles);
        this.segment = replayed.lastSegment();
        this.previousSegmentLength = replayed.validLengthOfLast();
        this.promised = replayed.promised();
        this.space = space;
    }

    /**
     * Callbacks into the store, all invoked on the log thread.
     *
     * @param onBatchDone receives each stored or failed batch
     * @param oldestNeededSegment supplies the oldest segment with unflushed writes; older segments are deleted
     * @param onSegmentStarted called when a new segment has started
     * @param onSegmentsDeleted receives the oldest remaining segment after each cleanup, or {@code Long.MAX_VALUE} if
     *     there is none
     */
    public record Callbacks(
            Consumer<LogBatch> onBatchDone,
            LongSupplier oldestNeededSegment,
            Runnable onSegmentStarted,
            LongConsumer onSegmentsDeleted) {}

    /**
     * Lets new segments overwrite the files of obsolete ones. Thread-safe.
     *
     * @param newSalts a generator that only the log uses, and whose numbers clients cannot predict
     */
    public void startRecycling(RandomGenerator newSalts) {
        salts = newSalts;
    }

    /** Queues a batch without blocking. Called on a shard's thread. */
    void append(LogBatch batch) {
        queue.add(batch);
        if (scheduled.compareAndSet(false, true)) {
            executor.execute(drainQueue);
        }
    }

    /** Returns the number of the newest segment. Batches appended later go into this segment or a later one. */
    public long segment() {
        return segment;
    }

    private void drainQueue() {
        scheduled.set(false);
        List<LogBatch> group = new ArrayList<>();
        for (LogBatch batch = queue.poll(); batch != null; batch = queue.poll()) {
            group.add(batch);
        }
        if (group.isEmpty()) {
            return;
        }
        if (commit(group)) {
            for (LogBatch batch : group) {
                batch.storedIn(segment, syncedLength == validLength);
            }
        }
        group.forEach(callbacks.onBatchDone());
        if (appender != null && appender.size() >= segmentBytes) {
            roll();
        }
    }

    private boolean commit(List<LogBatch> queued) {
        List<LogBatch> group = queued;
        if (stopped) {
            return reject(group, StorageFault.STOPPED, "the commit log has stopped");
        }
        try {
            long free = space.measure();
            if (spares.deleteIfShortOfSpace(free)) {
                free = space.measure();
            }
            if (free < space.requiredBytes(DiskSpace.Use.GROWTH)) {
                group = admitBelowFloor(queued, free);
                if (group.isEmpty()) {
                    return false;
                }
            }
            Disk.Appender current = appender == null ? startSegment() : appender;
            write(group, current);
            space.onLogWrite(true);
        } catch (IOException e) {
            space.onLogWrite(false);
            abandonSegment();
            spares.deleteAll();
            return reject(
                    group,
                    stopped ? StorageFault.STOPPED : StorageFault.DISK_FULL,
                    "the commit log could not be written: " + e.getMessage());
        }
        return !anyNeedsSync(group) || sync(group);
    }

    /** Rejects the writes that need more free space, and returns the batches in which something is left to log. */
    private List<LogBatch> admitBelowFloor(List<LogBatch> group, long free) {
        String detail = "only " + Units.bytes(free) + " of disk space are free, but "
                + Units.bytes(space.requiredBytes(DiskSpace.Use.GROWTH)) + " must stay free (storage.free-disk-floor); "
                + (free < space.requiredBytes(DiskSpace.Use.REMOVAL) ? "" : "delete keys, ")
                + (free == 0 ? "" : "clear a cache or ") + "free disk space";
        Predicate<DiskSpace.Use> isAllowed = use -> free >= space.requiredBytes(use);
        group.forEach(batch -> batch.retain(isAllowed, detail));
        return group.stream().filter(batch -> batch.fault() == null).toList();
    }

    private static boolean reject(List<LogBatch> group, StorageFault fault, String detail) {
        for (LogBatch batch : group) {
            batch.fail(fault, detail);
        }
        return false;
    }

    private void write(List<LogBatch> group, Disk.Appender current) throws IOException {
        buffer.clear();
        int totalBytes = 0;
        for (LogBatch batch : group) {
            totalBytes = Math.addExact(totalBytes, batch.recordBytes());
        }
        if (buffer.capacity() < totalBytes) {
            buffer = ByteBuffer.allocateDirect(
                    Math.max(totalBytes, Math.min(MAX_RETAINED_BUFFER_BYTES, 2 * buffer.capacity())));
        }
        for (LogBatch batch : group) {
            batch.writeRecord(buffer, segmentId, syncedLength);
            promised = Timestamps.max(promised, batch.promised());
        }
        buffer.flip();
        counters.recordLogGroup(buffer.remaining());
        if (totalBytes < SMALL_GROUP_BYTES && anyNeedsSync(group)) {
            current.expectSmallSyncs();
        }
        // Replay stops at a partial record, so no record may follow one.
        Invariants.check(
                current.size() == validLength,
                "the log segment has %s bytes, but its records end at %s",
                current.size(),
                validLength);
        current.append(buffer);
        validLength = current.size();
        if (buffer.capacity() > MAX_RETAINED_BUFFER_BYTES) {
            buffer = ByteBuffer.allocateDirect(INITIAL_BUFFER_BYTES);
        }
    }

    private static boolean anyNeedsSync(List<LogBatch> group) {
        for (LogBatch batch : group) {
            if (batch.needsSync()) {
                return true;
            }
        }
        return false;
    }

    private boolean sync(List<LogBatch> group) {
        Disk.Appender current = appender;
        if (current == null) {
            throw Invariants.fail("the commit log has no segment to sync");
        }
        long start = clock.monotonicNanos();
        try {
            current.sync();
        } catch (IOException e) {
            stop(e);
            return reject(group, StorageFault.STOPPED, "fsync of the commit log failed: " + e.getMessage());
        }
        syncedLength = current.size();
        counters.recordLogSync(clock.monotonicNanos() - start);
        progress.extendLog(new LogPosition(segment, validLength));
        return true;
    }

    /**
     * Schedules an fsync of any unsynced writes, which come from caches with interval durability.
     *
     * @param callback called on the log thread once all earlier appends are durable; never called if the log has
     *     stopped
     */
    public void syncSoon(Runnable callback) {
        executor.execute(() -> {
            boolean isUnsynced = appender != null && appender.size() > syncedLength;
            if (!stopped && (!isUnsynced || sync(List.of()))) {
                callback.run();
            }
        });
    }

    private void stop(IOException e) {
        stopped = true;
        fatal.stop(
                "fsync of the commit log failed; writes since the last fsync may be lost. Check the disk, then"
                        + " restart the node, which recovers all synced writes",
                e);
    }

    private Disk.Appender startSegment() throws IOException {
        long next = segment + 1;
        String name = nameOf(next);
        // An earlier attempt on a full disk may have left this file.
        disk.delete(name);
        RandomGenerator random = salts;
        long id = LogFormat.segmentId(next, random == null ? 0 : random.nextInt());
        String spare = spares.next();
        Disk.Appender fresh = spare == null ? disk.create(name) : disk.overwrite(spare);
        try {
            fresh.append(LogFormat.header(id, previousSegmentLength, promised));
            syncOrStop(fresh::sync);
            if (spare != null) {
                // Replay needs the new header's salt to ignore the file's old content.
                spares.renameNext(name);
            }
            syncOrStop(() -> disk.syncFolder(FOLDER));
        } catch (IOException e) {
            close(fresh);
            throw e;
        }
        appender = fresh;
        segment = next;
        segmentId = id;
        segments.add(next);
        syncedLength = fresh.size();
        validLength = syncedLength;
        counters.updateLogSegments(segments.size());
        callbacks.onSegmentStarted().run();
        return fresh;
    }

    private interface Sync {
        void run() throws IOException;
    }

    private void syncOrStop(Sync sync) throws IOException {
        try {
            sync.run();
        } catch (FileSystemException e) {
            // The directory could not be opened, for example for lack of file descriptors. No fsync has failed.
            throw e;
        } catch (IOException e) {
            stop(e);
            throw e;
        }
    }

    /** Closes the current segment. The next append starts a new one, whose header records this one's length. */
    private void roll() {
        Disk.Appender full = appender;
        if (full == null || stopped || !sync(List.of())) {
            return;
        }
        previousSegmentLength = full.size();
        close(full);
        appender = null;
        deleteUnneeded();
    }

    /**
     * Starts a new segment asynchronously.
     *
     * @param callback receives the previous segment's number on the log thread, or empty if the new segment could not
     *     be created; never called if the log has stopped
     */
    public void rollSoon(Consumer<OptionalLong> callback) {
        executor.execute(() -> {
            long last = segment;
            roll();
            if (appender == null && !stopped) {
                try {
                    startSegment();
                } catch (IOException ignored) {
                    // The caller or the next append retries, with a new file.
                    spares.deleteAll();
                }
            }
            if (!stopped) {
                callback.accept(appender == null ? OptionalLong.empty() : OptionalLong.of(last));
            }
        });
    }

    /**
     * Closes the segment after a partial append. Earlier records remain valid, and the partial one was never
     * acknowledged.
     */
    private void abandonSegment() {
        Disk.Appender broken = appender;
        if (broken != null && !stopped && sync(List.of())) {
            previousSegmentLength = validLength;
            close(broken);
            appender = null;
        }
    }

    /** Schedules the deletion of segments whose writes are all in SSTables. */
    public void deleteUnneededSoon() {
        executor.execute(this::deleteUnneeded);
    }

    /** Schedules the deletion of the files that are kept for reuse. */
    public void deleteSparesSoon() {
        executor.execute(spares::deleteAll);
    }

    private void deleteUnneeded() {
        if (stopped) {
            return;
        }
        long oldest = Math.min(callbacks.oldestNeededSegment().getAsLong(), segment);
        try {
            if (!segments.isEmpty() && segments.get(0) < oldest) {
                progress.setLog(oldest, progress.logEnd());
            }
            while (!segments.isEmpty() && segments.get(0) < oldest) {
                spares.retire(nameOf(segments.get(0)), segments.size(), salts != null);
                segments.remove(0);
            }
            spares.deleteIfShortOfSpace(disk.freeBytes());
        } catch (IOException ignored) {
            // Replaying a leftover segment is harmless, and the next cleanup deletes it.
        }
        counters.updateLogSegments(segments.size());
        callbacks.onSegmentsDeleted().accept(segments.isEmpty() ? Long.MAX_VALUE : segments.get(0));
    }

    /** Syncs and closes the log. Call it on the log thread after the last append. */
    public void close() {
        Disk.Appender current = appender;
        if (current != null && !stopped && sync(List.of())) {
            close(current);
            appender = null;
        }
        spares.deleteAll();
        stopped = true;
    }

    private static void close(Disk.Appender appender) {
        try {
            appender.close();
        } catch (IOException ignored) {
            // All acknowledged data has already been synced.
        }
    }

    static String nameOf(long segment) {
        return String.format(Locale.ROOT, "%s/%012d.log", FOLDER, segment);
    }
}

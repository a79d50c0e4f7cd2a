package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.protocol.schema.Wire.Fixed;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the cells of one shard of a replica. Every change, including a deletion, is a {@link #write} that is merged by
 * version.
 *
 * <p><b>Visible means durable.</b> A cell written with {@link Durability#FSYNC} becomes readable only when it would
 * survive a crash. Otherwise a quorum read could return a cell that is lost when one replica crashes (invariant 3).
 *
 * <p><b>Reads respect arrival order.</b> A read waits for and sees all earlier writes of its key, except rejected ones.
 *
 * <p><b>A cell keeps its {@link Cell#isUnsettled} flag</b>, even across a restart. An unsettled duplicate does not
 * change a settled cell. A settled duplicate may or may not clear the flag.
 *
 * <p><b>A clear is also a cell.</b> Once a {@link io.murmur.model.RangeTombstone} is visible, the cells it covers are
 * hidden from reads, scans and writes. Reading such a key returns a tombstone with the range tombstone's version.
 *
 * <p>Methods and callbacks run on the shard's thread and never block. Each callback runs exactly once, possibly before
 * the method returns, unless the process exits first.
 */
public interface Storage {

    /**
     * Reads a key's cell, which may be a tombstone or expired. As in scans and writes, cells past the slot's
     * {@linkplain PurgeBoundaries purge boundary} count as absent.
     */
    void read(Key key, Consumer<ReadOutcome> callback);

    /**
     * Returns the result of {@link #read} synchronously, or null if that requires an SSTable lookup or must wait for a
     * pending write. This fast path spares the caller from tracking the read.
     */
    default ReadOutcome.@Nullable Found readFromMemory(Key key) {
        return null;
    }

    /**
     * Returns the cell that {@link #readFromMemory} would find, without copying its value. Returns null if the caller
     * must read the key instead, for example because it is absent.
     */
    default @Nullable CellView peek(Key key) {
        ReadOutcome.Found found = readFromMemory(key);
        return found == null ? null : found.cell();
    }

    /** Returns whether a slot may have lost cells or votes, and has yet to be rebuilt. */
    default boolean isDamaged(int slot) {
        return false;
    }

    /** Returns the {@linkplain PurgeBoundaries#of purge boundary} of a slot. */
    default long purgeBoundary(int slot) {
        return PurgeBoundaries.NONE;
    }

    /**
     * Returns the version of a key's cell without disk I/O, and without counting an access. The result is
     * {@link Version#ZERO} if the key is absent, and a {@linkplain Version#isSynthetic synthetic} upper bound if the
     * cell may be in an SSTable or {@linkplain MessageStamps#versionBound has a stamp}. It is null if that is unknown,
     * for example while a write of the key is pending.
     */
    default @Nullable Version highestVersion(Key key) {
        ReadOutcome.Found found = readFromMemory(key);
        if (found == null) {
            return null;
        }
        Cell cell = found.cell();
        return cell == null ? Version.ZERO : MessageStamps.versionBound(cell.version(), cell.messageStamp());
    }

    /**
     * Hints that these keys are about to be read. The implementation may touch their cells in one tight loop, so that
     * the CPU cache misses overlap. Has no visible effect.
     */
    default void prefetch(List<Key> keys) {}

    /** Merges a cell into a key, and runs the callback when the requested durability is reached. */
    void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback);

    /**
     * Runs the callback when all earlier writes are visible or have been rejected. A subsequent read sees every one of
     * them that can be acknowledged.
     */
    void afterPendingWrites(Runnable callback);

    /**
     * Durably records that a ballot with this timestamp was promised for some key. The highest such timestamp survives
     * a restart. As with {@link #afterPendingWrites}, all earlier writes complete before the callback runs.
     */
    void promise(long timestamp, Consumer<PromiseOutcome> callback);

    /**
     * Reads the slots {@code firstSlot..lastSlot} in key order, one entry per key, including tombstones and expired
     * cells.
     *
     * @param after the exclusive start key, or null to start at the first key
     * @param limit the maximum number of entries
     */
    void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback);

    /**
     * Like {@link #scan}, but may omit the keys of other caches and slots. The caller must ignore any that remain,
     * because their cells may be wrong. To bound the work for a page, an absent key may be reported as a tombstone with
     * {@link io.murmur.model.Version#ZERO}.
     *
     * @param slots at least one slot of this shard, and none of another
     */
    default void scanCache(
            String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        scan(slots.first(), slots.last(), after, limit, callback);
    }

    /** Like {@link #scanCache}, but values may be replaced with empty ones of the same kind. */
    default void scanKeys(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        scanCache(cache, slots, after, limit, callback);
    }

    /**
     * Does a few milliseconds of the work of counting a cache's live keys, except placeholders. The storage keeps its
     * progress, so call it again for the partitions that remain.
     *
     * @param slots one or more whole partitions of this shard
     * @param slotsPerPartition the same in all calls
     * @param wallMillis the time that determines the expired values, in epoch milliseconds
     */
    default void countKeys(
            String cache, SlotSet slots, int slotsPerPartition, long wallMillis, Consumer<CountStep> callback) {
        callback.accept(new CountStep.Counted(List.of(Optional.empty())));
    }

    /**
     * Like {@link #scanKeys}, but may omit the values that a sample does not include. Cells may also be outdated, so the
     * caller must read each key that it needs.
     *
     * @param rate an {@linkplain SampleRate#isIndexed indexed} rate
     */
    default void scanSample(
            String cache,
            SampleRate rate,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> callback) {
        scanCache(cache, slots, after, limit, callback);
    }

    /**
     * Like {@link #scan}, but may omit the cells whose versions are before a time, and so need not read older files. The
     * caller must ignore any that remain, because they may be outdated. Range tombstones are always included.
     *
     * @param sinceMillis in milliseconds since the Unix epoch
     */
    default void scanSince(
            long sinceMillis,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> callback) {
        scan(firstSlot, lastSlot, after, limit, callback);
    }

    /** Returns the approximate size of the files that a scan of the slots {@code firstSlot..lastSlot} may read. */
    default long bytesToScan(int firstSlot, int lastSlot) {
        return 0;
    }

    default VoteLog votes() {
        return VoteLog.NONE;
    }

    /** Returns the access counters that eviction uses. */
    default AccessCounters uses() {
        return AccessCounters.NONE;
    }

    /** The result of a read. */
    sealed interface ReadOutcome {
        /** A successful read. The cell is null if this replica has none for the key. */
        record Found(@Nullable Cell cell) implements ReadOutcome {
            public static final Found NOTHING = new Found(null);
        }

        record Refused(StorageFault fault, String detail) implements ReadOutcome {}
    }

    /** The result of a write. */
    sealed interface WriteOutcome {
        /**
         * A durable write.
         *
         * @param cell the key's current cell: the written one or a newer one
         * @param mayHaveBeenVisible whether the newer cell may have arrived after the written one became visible
         */
        record Stored(Cell cell, boolean mayHaveBeenVisible) implements WriteOutcome {
            public Stored(Cell cell) {
                this(cell, false);
            }
        }

        /** A failed write, which may or may not have been applied. It must not be acknowledged. */
        record Refused(StorageFault fault, String detail) implements WriteOutcome {}
    }

    /** The result of recording a Paxos promise or a vote. */
    sealed interface PromiseOutcome {
        /** The promise is durable. */
        record Recorded() implements PromiseOutcome {}

        /** The promise is not known to be durable. */
        record Refused(StorageFault fault, String detail) implements PromiseOutcome {}
    }

    /** The result of a scan. */
    sealed interface ScanOutcome {
        /** One page of entries in key order. {@code more} is true if further entries may follow. */
        record CellPage(List<KeyedCell> entries, boolean more) implements ScanOutcome {
            /** Returns the key after which the scan continues, or null if it is complete. */
            public @Nullable Key continueAfter() {
                return more && !entries.isEmpty() ? entries.getLast().key() : null;
            }
        }

        record Refused(StorageFault fault, String detail) implements ScanOutcome {}
    }

    /** The result of a step of a count. */
    sealed interface CountStep {

        /**
         * The keys of the first partitions, which may be none.
         *
         * @param partitions empty for a partition whose keys must be listed, because some have tags
         */
        record Counted(List<Optional<KeySetDigest>> partitions) implements CountStep {}

        record Refused(StorageFault fault, String detail) implements CountStep {}
    }

    /**
     * Summarizes a set of keys, regardless of their values and versions.
     *
     * @param sum the wrapping sum of each key's {@link io.murmur.model.KeyHash}
     */
    record KeySetDigest(long count, @Fixed long sum) {}

    /** A key and its cell. */
    record KeyedCell(Key key, Cell cell) {}

    /** The reason why the storage rejected an operation. */
    enum StorageFault {
        /** Free disk space is below the configured minimum. Reads still work, and removals may. */
        DISK_FULL,
        /** The slot's files are damaged and not yet rebuilt from the other replicas. */
        DAMAGED,
        /** Too many operations are queued, or file descriptors or memory are exhausted. A retry may succeed. */
        OVERLOADED,
        /** The storage has been closed or has stopped after a failed fsync. */
        STOPPED
    }
}

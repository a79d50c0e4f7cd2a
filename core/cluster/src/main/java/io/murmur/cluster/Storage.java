package io.murmur.cluster;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One shard's view of a replica's cells. Every change is a {@link #write}; there is no overwrite and no removal.
 *
 * <p><b>Visible means durable.</b> A cell written with {@link Durability#FSYNC} is seen by reads only once it would survive a crash;
 * otherwise a quorum read could return a cell that the crash of one replica takes back (invariant 3).
 *
 * <p><b>Reads keep the order of arrival.</b> A read sees every write of its key that was called before it, unless that write was refused. It
 * waits for those that are not durable yet.
 *
 * <p><b>A clear is a cell, too.</b> From the moment at which a {@link io.murmur.model.ClearMark} is seen, no cell that it covers is there
 * any more: neither for reads and scans nor for writes. What is read of such a key is a tombstone of the mark's version.
 *
 * <p>All calls and all callbacks are on the owning shard's thread; a callback may come before the call returns. Nothing blocks.
 * Each callback is called exactly once, unless the process ends first.
 */
public interface Storage {

    /**
     * Reads the cell of a key, be it a tombstone or expired; judging that is the reader's business. Only what is past the slot's purge
     * purge boundary ({@link PurgeBoundaries}) is not held any more, here, in scans and in what a write answers.
     */
    void read(Key key, Consumer<ReadOutcome> then);

    /**
     * What {@link #read} would find, where that is known without a look into any table and no write of the key is waited for; null where it is
     * not. A reader that has its answer at once needs to keep no books about it.
     */
    default ReadOutcome.@Nullable Found readAtOnce(Key key) {
        return null;
    }

    /**
     * These keys are about to be read, one after another. Whoever holds cells in memory may touch them now, all of them in one short loop, so
     * that their misses of the processor's cache overlap. Without any other effect.
     */
    default void expect(List<Key> keys) {}

    /** Merges a cell into a key; answers when the change is durable by the given measure. */
    void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then);

    /**
     * Runs this once every write called before has taken its effect: it is seen by reads and scans, or has been refused. Whoever reads
     * then knows all that may be acknowledged of those writes.
     */
    void settled(Runnable then);

    /**
     * Notes durably that a ballot of this timestamp has been promised, of whatever key: the storage knows the greatest such reading after a
     * restart. When this calls back, every write called before has taken its effect, as of {@link #settled}.
     */
    void promise(long timestamp, Consumer<PromiseOutcome> then);

    /**
     * Reads entries of the slots {@code firstSlot..lastSlot} in key order, each key once, tombstones and expired cells included.
     *
     * @param after start behind this key, or null to start at the first
     * @param limit at most so many entries
     */
    void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then);

    /** Returns what is known of which values are used. */
    default Uses uses() {
        return Uses.NONE;
    }

    /** What a read found. */
    sealed interface ReadOutcome {
        /** The cell held, or null when this replica has none. */
        record Found(@Nullable Cell cell) implements ReadOutcome {
            public static final Found NOTHING = new Found(null);
        }

        record Refused(StorageFault fault, String detail) implements ReadOutcome {}
    }

    /** What became of a write. */
    sealed interface WriteOutcome {
        /**
         * The write is durable, and this cell is what the replica holds for the key now: the one written, or a greater one.
         *
         * @param mayBeLater whether the greater one may have come after the one written had become visible
         */
        record Held(Cell cell, boolean mayBeLater) implements WriteOutcome {
            public Held(Cell cell) {
                this(cell, false);
            }
        }

        /** Nothing was changed, or it is unknown whether it was: never an acknowledgement. */
        record Refused(StorageFault fault, String detail) implements WriteOutcome {}
    }

    /** What became of a promise. */
    sealed interface PromiseOutcome {
        /** It is durable. */
        record Kept() implements PromiseOutcome {}

        /** It is not, or it is unknown whether it is. */
        record Refused(StorageFault fault, String detail) implements PromiseOutcome {}
    }

    /** A page of a scan. */
    sealed interface ScanOutcome {
        /** Entries in key order; {@code more} when the range may hold further ones behind the last. */
        record Page(List<Entry> entries, boolean more) implements ScanOutcome {}

        record Refused(StorageFault fault, String detail) implements ScanOutcome {}
    }

    /** A key and its cell. */
    record Entry(Key key, Cell cell) {}

    /** Why a storage refused. */
    enum StorageFault {
        /** Less free disk than the floor; reads go on. */
        DISK_FULL,
        /** The slot's files are damaged and not yet rebuilt from the other owners. */
        DAMAGED,
        /** Too much is waiting already, or the machine has no file handle or memory to spare; later it may. */
        OVERLOADED,
        /** The storage has been closed or has stopped after a failed fsync. */
        STOPPED
    }
}

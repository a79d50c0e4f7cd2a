package io.murmur.storage.count;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import io.murmur.storage.sstable.SsTable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write of a key whose previous cell may be in an SSTable.
 *
 * @param inMemory the key's previous cell in the memtables
 */
record Overwrite(Key key, Lifetime inMemory, Lifetime written) {

    /** The approximate heap size of an overwrite without the bytes of its key. */
    private static final int OVERHEAD_BYTES = 200;

    /**
     * The part of a cell that a count needs.
     *
     * @param untilMillis the expiry time of the value, or 0 if the key does not count
     */
    record Lifetime(Version version, long untilMillis) {

        private static final Lifetime ABSENT = new Lifetime(Version.ZERO, 0);

        static Lifetime of(Key key, @Nullable CellView cell, RangeTombstoneIndex clears) {
            return cell == null ? ABSENT : new Lifetime(cell.version(), liveUntilMillis(key, cell, clears));
        }

        /** Returns the lifetime of the newer cell. A tombstone wins a tie, as in {@link Cell#merge}. */
        Lifetime merge(Lifetime other) {
            int order = version.compareTo(other.version);
            return order > 0 || (order == 0 && untilMillis <= other.untilMillis) ? this : other;
        }
    }

    /** The effect of a write; see {@link KeyTally#replace}. */
    record Effect(long hash, long beforeMillis, long afterMillis) {

        void applyTo(KeyTally tally) {
            tally.replace(hash, beforeMillis, afterMillis);
        }
    }

    /** Returns the expiry time of a cell's value, or 0 if the key does not count. */
    static long liveUntilMillis(Key key, @Nullable CellView cell, RangeTombstoneIndex clears) {
        if (cell == null) {
            return 0;
        }
        TypedValue.Kind kind = cell.valueKind();
        return kind == null || kind.group() == TypedValue.Group.PLACEHOLDER || clears.hides(key, cell)
                ? 0
                : Math.max(0, cell.originalExpiry());
    }

    long weightBytes() {
        return (long) OVERHEAD_BYTES + key.bytes().length;
    }

    /**
     * Looks up the previous cell. Performs blocking I/O.
     *
     * @param tables all SSTables from before the flush of this write, {@linkplain SsTable#NEWEST_FIRST newest first}
     */
    Effect resolve(List<SsTable> tables, RangeTombstoneIndex clears) throws IOException {
        long hash = KeyHash.of(key);
        Lifetime previous = inMemory;
        for (SsTable table : tables) {
            if (!table.hasTimestampAtLeast(previous.version().timestamp())) {
                break;
            }
            if (table.mightContain(key, hash)) {
                previous = previous.merge(Lifetime.of(key, table.getWithoutLargeValue(key), clears));
            }
        }
        return new Effect(hash, previous.untilMillis(), previous.merge(written).untilMillis());
    }
}

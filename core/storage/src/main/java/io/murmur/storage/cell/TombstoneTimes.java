package io.murmur.storage.cell;

import io.murmur.cluster.PurgeBoundaries;
import io.murmur.model.Cell;
import java.util.function.IntToLongFunction;

/**
 * The cells of a table that are dead or will be, and when their slot's purge boundary is past them: tombstones, and cells that expire. All are
 * counted; of a regular sample it is known which slot they are of and when, to tell how many are past by now.
 *
 * @param count how many
 * @param oldest past this purge boundary the first of them is; {@link #NEVER} when there is none
 * @param slots of the sample
 * @param moments of the sample
 */
public record TombstoneTimes(long count, long oldest, short[] slots, long[] moments) {

    public static final long NEVER = Cell.NEVER;
    static final int MAX_SAMPLED = 256;

    /** A purge boundary greater than this is past the cell ({@link PurgeBoundaries#isPast}); {@link #NEVER} when none is. */
    public static long momentOf(Cell cell) {
        return switch (cell) {
            case Cell.Tombstone tombstone -> tombstone.version().wallMillis();
            case Cell.Live live -> Math.max(live.version().wallMillis(), live.expiresAtMillis());
        };
    }

    /** About how many are past their slot's purge boundary. */
    public long past(IntToLongFunction purgeBoundaryOfSlot) {
        long sampled = 0;
        for (int i = 0; i < slots.length; i++) {
            sampled += moments[i] < purgeBoundaryOfSlot.applyAsLong(slots[i]) ? 1 : 0;
        }
        return slots.length == 0 ? 0 : count * sampled / slots.length;
    }

    /** Counts as a table is written. */
    public static final class Census {
        private final short[] slots = new short[MAX_SAMPLED];
        private final long[] moments = new long[MAX_SAMPLED];
        private int sampled;
        private long each = 1;
        private long count;
        private long oldest = NEVER;

        public void add(int slot, Cell cell) {
            long moment = momentOf(cell);
            if (moment == NEVER) {
                return;
            }
            oldest = Math.min(oldest, moment);
            if (count % each == 0) {
                if (sampled == MAX_SAMPLED) {
                    thinOut();
                }
                if (count % each == 0) {
                    slots[sampled] = (short) slot;
                    moments[sampled] = moment;
                    sampled++;
                }
            }
            count++;
        }

        /** Every other one stays. */
        private void thinOut() {
            for (int i = 0; i < MAX_SAMPLED / 2; i++) {
                slots[i] = slots[2 * i];
                moments[i] = moments[2 * i];
            }
            sampled = MAX_SAMPLED / 2;
            each *= 2;
        }

        public TombstoneTimes deaths() {
            return new TombstoneTimes(
                    count, oldest, java.util.Arrays.copyOf(slots, sampled), java.util.Arrays.copyOf(moments, sampled));
        }
    }
}

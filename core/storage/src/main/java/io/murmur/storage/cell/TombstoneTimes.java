package io.murmur.storage.cell;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.spi.PurgeBoundaries;
import java.util.Arrays;
import java.util.function.IntToLongFunction;

/**
 * Statistics on an SSTable's tombstones and expiring cells. An evenly spaced sample of their slots and deletion times
 * is used to estimate how many can be purged.
 *
 * @param count total number of these cells
 * @param oldest earliest deletion time, or {@link #NEVER} if there is none
 * @param slots slots of the sampled cells
 * @param deletionTimes deletion times of the sampled cells, in epoch milliseconds
 */
public record TombstoneTimes(long count, long oldest, short[] slots, long[] deletionTimes) {

    public static final long NEVER = Cell.NEVER;
    static final int MAX_SAMPLED = 256;

    /**
     * Returns the time that a purge boundary must exceed to purge the cell ({@link PurgeBoundaries#isPurgeable}), or
     * {@link #NEVER} for a value without a TTL.
     */
    public static long deletionTimeOf(CellView cell) {
        return Math.max(cell.version().wallMillis(), cell.originalExpiry());
    }

    /** Estimates how many cells were deleted or expired before their slot's purge boundary. */
    public long estimatePurgeable(IntToLongFunction purgeBoundaryOfSlot) {
        long sampled = 0;
        for (int i = 0; i < slots.length; i++) {
            sampled += deletionTimes[i] < purgeBoundaryOfSlot.applyAsLong(slots[i]) ? 1 : 0;
        }
        return slots.length == 0 ? 0 : count * sampled / slots.length;
    }

    /** Collects the statistics while an SSTable is written. */
    public static final class Builder {
        private final short[] slots = new short[MAX_SAMPLED];
        private final long[] deletionTimes = new long[MAX_SAMPLED];
        private int sampled;
        private long stride = 1;
        private long count;
        private long oldest = NEVER;

        public void add(int slot, CellView cell) {
            long deletionTime = deletionTimeOf(cell);
            if (deletionTime == NEVER) {
                return;
            }
            oldest = Math.min(oldest, deletionTime);
            if (count % stride == 0) {
                if (sampled == MAX_SAMPLED) {
                    downsample();
                }
                if (count % stride == 0) {
                    slots[sampled] = (short) slot;
                    deletionTimes[sampled] = deletionTime;
                    sampled++;
                }
            }
            count++;
        }

        /** Drops every second sample and doubles the stride. */
        private void downsample() {
            for (int i = 0; i < MAX_SAMPLED / 2; i++) {
                slots[i] = slots[2 * i];
                deletionTimes[i] = deletionTimes[2 * i];
            }
            sampled = MAX_SAMPLED / 2;
            stride *= 2;
        }

        public TombstoneTimes build() {
            return new TombstoneTimes(
                    count, oldest, Arrays.copyOf(slots, sampled), Arrays.copyOf(deletionTimes, sampled));
        }
    }
}

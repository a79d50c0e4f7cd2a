package io.murmur.quorum.replica;

import io.murmur.model.Slots;
import java.util.Arrays;

/**
 * Greatest timestamp that has come for each slot, unsigned. Timestamps are entered many at a time: a slot's is seldom in the processor's cache, and in one loop it waits for all of them at once.
 */
final class SlotMaximums {

    private static final int TOGETHER = 64;

    private final long[] bySlot = new long[Slots.COUNT];
    private final int[] waitingSlots = new int[TOGETHER];
    private final long[] waitingTimestamps = new long[TOGETHER];
    private int waiting;

    /** @param least of all slots */
    SlotMaximums(long least) {
        Arrays.fill(bySlot, least);
    }

    void add(int slot, long timestamp) {
        waitingSlots[waiting] = slot;
        waitingTimestamps[waiting] = timestamp;
        if (++waiting == TOGETHER) {
            enter();
        }
    }

    /** Returns the greatest of the slots {@code firstSlot..lastSlot}. */
    long of(int firstSlot, int lastSlot) {
        enter();
        long greatest = 0;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            greatest = greater(greatest, bySlot[slot]);
        }
        return greatest;
    }

    private void enter() {
        for (int place = 0; place < waiting; place++) {
            bySlot[waitingSlots[place]] = greater(bySlot[waitingSlots[place]], waitingTimestamps[place]);
        }
        waiting = 0;
    }

    private static long greater(long one, long other) {
        return Long.compareUnsigned(one, other) > 0 ? one : other;
    }
}

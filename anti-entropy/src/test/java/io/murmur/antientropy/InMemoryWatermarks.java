package io.murmur.antientropy;

import io.murmur.model.Slots;
import io.murmur.spi.RepairWatermarks;
import java.util.Arrays;

/** Repair watermarks that a restart resets. */
final class InMemoryWatermarks implements RepairWatermarks {
    private final long[] bySlot = new long[Slots.COUNT];

    @Override
    public long of(int slot) {
        return bySlot[slot];
    }

    @Override
    public long highest() {
        return Arrays.stream(bySlot).max().orElseThrow();
    }

    @Override
    public void lower(int slot, long wallMillis) {
        bySlot[slot] = Math.min(bySlot[slot], wallMillis);
    }

    @Override
    public void raise(int firstSlot, int lastSlot, long wallMillis) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            bySlot[slot] = Math.max(bySlot[slot], wallMillis);
        }
    }
}

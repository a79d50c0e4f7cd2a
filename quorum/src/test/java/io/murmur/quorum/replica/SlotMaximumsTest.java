package io.murmur.quorum.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SlotMaximumsTest {

    private final SlotMaximums maximums = new SlotMaximums(5);

    @Test
    void updateIsVisibleImmediatelyAndOnlyInItsSlot() {
        maximums.add(3, 9);
        maximums.add(3, 7);
        maximums.add(5, -1);

        assertThat(maximums.of(0, 2)).isEqualTo(5);
        assertThat(maximums.of(2, 4)).isEqualTo(9);
        assertThat(maximums.of(3, 5)).as("unsigned").isEqualTo(-1);
    }

    @Test
    void retainsUpdatesAcrossFlushes() {
        for (int slot = 0; slot < 200; slot++) {
            maximums.add(slot, 10 + slot);
        }
        for (int slot = 0; slot < 200; slot++) {
            assertThat(maximums.of(slot, slot)).isEqualTo(10 + slot);
        }
    }
}

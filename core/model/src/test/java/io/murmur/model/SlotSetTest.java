package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SlotSetTest {

    private final SlotSet gapped = SlotSet.range(10, 40).minus(SlotSet.range(20, 29));

    @Test
    void viewEndsAtItsOwnSlots() {
        SlotSet view = gapped.within(25, 35);

        assertThat(view).isEqualTo(SlotSet.range(30, 35));
        assertThat(view.first()).isEqualTo(30);
        assertThat(view.contains(36)).isFalse();
        assertThat(view.next(0)).isEqualTo(30);
        assertThat(view.next(36)).isEqualTo(Slots.COUNT);
        assertThat(gapped.within(0, 25).last()).isEqualTo(19);
        assertThat(gapped.plus(SlotSet.range(20, 29))).isEqualTo(SlotSet.range(10, 40));
    }

    @Test
    void viewWithoutSlotsIsEmpty() {
        assertThat(List.of(gapped.within(20, 29), gapped.from(41), SlotSet.range(0, -1), SlotSet.ALL.from(Slots.COUNT)))
                .containsOnly(SlotSet.NONE)
                .allMatch(SlotSet::isEmpty);
    }
}

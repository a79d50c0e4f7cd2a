package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests tracking of the least recently repaired partition. {@link RepairSessionTest} covers due times. */
class RepairTimesTest {

    private final RepairTimes schedule = new RepairTimes(1000, 100, new Random(1));

    @Test
    void reportsNothingWithoutOwnedPartitions() {
        assertThat(schedule.longestUnsynced(5)).isEqualTo(OptionalInt.empty());
        assertThat(schedule.longestUnsyncedNanos(5)).isZero();
    }

    @Test
    void neverRepairedPartitionAgesFromStartOfOwnership() {
        schedule.setOwned(List.of(1, 2), 0);
        schedule.completed(1, 10);
        schedule.completed(2, 20);
        schedule.setOwned(List.of(1, 2, 3), 30);

        assertThat(schedule.longestUnsynced(40)).isEqualTo(OptionalInt.of(1));
        schedule.completed(1, 50);
        schedule.completed(2, 60);
        assertThat(schedule.longestUnsynced(70)).isEqualTo(OptionalInt.of(3));
        assertThat(schedule.longestUnsyncedNanos(70)).isEqualTo(40);
    }
}

package io.murmur.spi.timing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WaitTotalsTest {

    private static final long MILLI = 1_000_000;

    /** The monotonic clock wraps around during the request. */
    private static final long START = Long.MAX_VALUE - 25 * MILLI;

    private final WaitTotals timer = new WaitTotals(START);

    private void add(WaitCause cause, long fromMillis, long toMillis) {
        timer.addWait(cause, START + fromMillis * MILLI, START + toMillis * MILLI);
    }

    private static RequestTimes millis(long total, long queue, long conflict, long disk, long replica) {
        return new RequestTimes(total * MILLI, queue * MILLI, conflict * MILLI, disk * MILLI, replica * MILLI, null);
    }

    @Test
    void overlappingWaitsCountOnce() {
        add(WaitCause.QUEUE, -5, 10);
        add(WaitCause.DISK, 20, 40);
        add(WaitCause.DISK, 20, 35);
        add(WaitCause.REPLICA, 20, 70);

        assertThat(timer.times(100 * MILLI)).isEqualTo(millis(100, 10, 0, 20, 30));
    }

    @Test
    void blockedTimeIsNotPartOfDuration() {
        add(WaitCause.CONFLICT, 0, 10);
        add(WaitCause.BLOCKED, 10, 95);

        assertThat(timer.times(100 * MILLI)).isEqualTo(millis(15, 0, 10, 0, 0));
    }

    @Test
    void partsNeverExceedDuration() {
        add(WaitCause.DISK, 0, 30);
        add(WaitCause.REPLICA, 30, 500);

        assertThat(timer.times(100 * MILLI)).isEqualTo(millis(100, 0, 0, 30, 70));
    }
}

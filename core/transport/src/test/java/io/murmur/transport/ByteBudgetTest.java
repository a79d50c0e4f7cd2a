package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.InvariantError;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ByteBudgetTest {

    private static final long FAST = 1_000_000;
    private static final long SLOW = 900_000_000;

    private final ByteBudget budget = new ByteBudget(800, () -> false);

    @Test
    void limitGrowsAfterFastRequestsAndShrinksAfterSlowOnes() {
        assertThat(maxReservations(100)).isEqualTo(1);

        for (int i = 0; i < 56; i++) {
            budget.adjustLimit(100, FAST);
        }
        assertThat(maxReservations(100)).isEqualTo(7);
        for (int i = 0; i < 56; i++) {
            budget.adjustLimit(100, FAST);
        }
        assertThat(maxReservations(100)).isEqualTo(8);

        // A full window of slow requests halves the limit.
        for (int i = 0; i < 8; i++) {
            budget.adjustLimit(100, SLOW);
        }
        assertThat(maxReservations(100)).isEqualTo(4);
    }

    @Test
    void limitNeverDropsBelowMinimum() {
        for (int i = 0; i < 1000; i++) {
            budget.adjustLimit(800, SLOW);
        }

        assertThat(maxReservations(10)).isEqualTo(10);
        assertThat(maxReservations(700)).isEqualTo(1);
        assertThat(maxReservations(5000)).isEqualTo(1);
    }

    /** Returns how many reservations of this size fit at the same time, and releases them again. */
    private int maxReservations(long bytes) {
        int count = 0;
        while (budget.tryReserve(bytes, 0)) {
            count++;
        }
        for (int i = 0; i < count; i++) {
            budget.release(bytes, null);
        }
        return count;
    }

    @Test
    void soleCallerMayExceedLimit() {
        assertThat(budget.tryReserve(600, 0)).isTrue();
        assertThat(budget.tryReserve(600, 600))
                .as("a second value of the same request")
                .isTrue();
        assertThat(budget.tryReserve(1, 0)).isFalse();
    }

    @Test
    void grantsOversizedReservationAfterOthersRelease() {
        assertThat(budget.tryReserve(50, 0)).isTrue();
        assertThat(budget.tryReserve(40, 0)).isTrue();
        List<String> served = new ArrayList<>();
        ByteBudget.Waiter waiter = budget.await(600, 50, 50, Runnable::run, () -> served.add("the second value"));
        assertThat(served).isEmpty();

        budget.release(40, null);

        assertThat(served).containsExactly("the second value");
        assertThat(budget.cancel(waiter)).isFalse();
    }

    @Test
    void completesOneRequestAtATimeWhenAllHoldersWaitForMore() {
        assertThat(budget.tryReserve(40, 0)).isTrue();
        assertThat(budget.tryReserve(50, 0)).isTrue();
        List<String> served = new ArrayList<>();
        budget.await(600, 40, 40, Runnable::run, () -> served.add("smaller"));
        assertThat(served).isEmpty();

        budget.await(600, 50, 50, Runnable::run, () -> served.add("larger"));
        budget.await(600, 650, 650, Runnable::run, () -> served.add("larger again"));
        assertThat(served).containsExactly("larger", "larger again");

        budget.release(1250, null);
        assertThat(served).endsWith("smaller");
    }

    @Test
    void secondReleaseFailsCheck() {
        assertThat(budget.tryReserve(100, 0)).isTrue();
        budget.release(100, null);

        assertThatThrownBy(() -> budget.release(100, null)).isInstanceOf(InvariantError.class);
    }
}

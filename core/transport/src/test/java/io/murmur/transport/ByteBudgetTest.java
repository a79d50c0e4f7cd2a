package io.murmur.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ByteBudgetTest {

    private static final long FAST = 1_000_000;
    private static final long SLOW = 900_000_000;

    private final ByteBudget budget = new ByteBudget(800, Duration.ofSeconds(1), () -> false);

    @Test
    void moreBytesAreGivenAfterWhatDidNotTakeLongAndFewerAfterWhatDid() {
        assertThat(takes(100)).isEqualTo(1);

        for (int i = 0; i < 56; i++) {
            budget.learn(100, FAST);
        }
        assertThat(takes(100)).isEqualTo(7);
        for (int i = 0; i < 56; i++) {
            budget.learn(100, FAST);
        }
        assertThat(takes(100)).isEqualTo(8);

        // All that were under way together took long: half as many come next.
        for (int i = 0; i < 8; i++) {
            budget.learn(100, SLOW);
        }
        assertThat(takes(100)).isEqualTo(4);
    }

    @Test
    void somethingIsGivenHoweverLongAllTakes() {
        for (int i = 0; i < 1000; i++) {
            budget.learn(800, SLOW);
        }

        assertThat(takes(10)).isEqualTo(10);
        assertThat(takes(700)).isEqualTo(1);
        assertThat(takes(5000)).isEqualTo(1);
    }

    /** How many find bytes at the same time; they give them back. */
    private int takes(long bytes) {
        int count = 0;
        while (budget.take(bytes, 0)) {
            count++;
        }
        for (int i = 0; i < count; i++) {
            budget.give(bytes, null);
        }
        return count;
    }

    @Test
    void whoIsTheOnlyOneGetsMoreThanThereIs() {
        assertThat(budget.take(600, 0)).isTrue();
        assertThat(budget.take(600, 600))
                .as("a second value of the same request")
                .isTrue();
        assertThat(budget.take(1, 0)).isFalse();
    }

    @Test
    void whoIsTheOnlyOneOnceTheOthersHaveGivenBackIsServed() {
        assertThat(budget.take(50, 0)).isTrue();
        assertThat(budget.take(40, 0)).isTrue();
        List<String> served = new ArrayList<>();
        ByteBudget.Claim claim = budget.await(600, 50, Runnable::run, () -> served.add("the second value"));
        assertThat(served).isEmpty();

        budget.give(40, null);

        assertThat(served).containsExactly("the second value");
        assertThat(budget.forget(claim)).isFalse();
    }
}

package io.murmur.model.stats;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RetryBudgetTest {

    @Test
    void limitsRetriesToConfiguredFraction() {
        RetryBudget budget = new RetryBudget(0.05, 1, 10);
        int spent = 0;
        for (int request = 0; request < 10_000; request++) {
            budget.recordRequest();
            spent += budget.tryAcquire(1) ? 1 : 0;
        }

        assertThat(spent).isBetween(500, 501);
    }

    @Test
    void limitsBurstSize() {
        RetryBudget budget = new RetryBudget(0.5, 1, 10);
        for (int request = 0; request < 10_000; request++) {
            budget.recordRequest();
        }
        int spent = 0;
        while (budget.tryAcquire(1)) {
            spent++;
        }

        assertThat(spent).isEqualTo(10);
    }

    @Test
    void zeroFractionDisablesRetries() {
        RetryBudget budget = new RetryBudget(0, 1, 10);
        budget.recordRequest();

        assertThat(budget.tryAcquire(1)).isFalse();
    }
}

package io.murmur.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PipelineBudgetTest {

    @Test
    void connectionsShareTheLimitButSmallPipelinesNeverWait() {
        PipelineBudget budget = new PipelineBudget(1 << 20);
        PipelineBudget.Share large = budget.new Share();
        PipelineBudget.Share other = budget.new Share();

        large.add(1 << 20);
        budget.new Share().add(1 << 20);
        other.add(30_000);
        assertThat(large.hasCapacity()).isFalse();
        assertThat(other.hasCapacity()).isTrue();

        other.add(30_000);
        assertThat(other.hasCapacity()).isFalse();

        large.close();
        large.add(1 << 20);
        other.add(-1);
        assertThat(other.hasCapacity()).isTrue();
    }

    @Test
    void oneConnectionCannotExhaustTheBudget() {
        PipelineBudget budget = new PipelineBudget(1 << 20);
        PipelineBudget.Share large = budget.new Share();
        PipelineBudget.Share other = budget.new Share();

        large.add(5 << 20);
        other.add(400_000);

        assertThat(large.hasCapacity()).isFalse();
        assertThat(other.hasCapacity()).isTrue();
    }
}

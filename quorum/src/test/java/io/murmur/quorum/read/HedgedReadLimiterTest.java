package io.murmur.quorum.read;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HedgedReadLimiterTest {

    @Test
    void limitsHedgesToConfiguredFraction() {
        HedgedReadLimiter limiter = new HedgedReadLimiter(0.05);
        int spent = 0;
        for (int request = 0; request < 10_000; request++) {
            limiter.recordRead();
            spent += limiter.tryAcquire(1) ? 1 : 0;
        }

        assertThat(spent).isBetween(500, 501);
    }

    @Test
    void limitsBurstSize() {
        HedgedReadLimiter limiter = new HedgedReadLimiter(0.5);
        for (int request = 0; request < 10_000; request++) {
            limiter.recordRead();
        }
        int spent = 0;
        while (limiter.tryAcquire(1)) {
            spent++;
        }

        assertThat(spent).isEqualTo(10);
    }

    @Test
    void zeroFractionDisablesHedging() {
        HedgedReadLimiter limiter = new HedgedReadLimiter(0);
        limiter.recordRead();

        assertThat(limiter.tryAcquire(1)).isFalse();
    }
}

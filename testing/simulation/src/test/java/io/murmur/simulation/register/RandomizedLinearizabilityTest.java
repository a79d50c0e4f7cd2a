package io.murmur.simulation.register;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares {@link LinearizabilityCheck} with {@link BruteForceCheck} on random histories. */
class RandomizedLinearizabilityTest {

    private static final int HISTORIES = 10_000;

    @Test
    @Tag("soak")
    void agreesWithBruteForceCheck() {
        int linearizable = 0;
        for (int seed = 0; seed < HISTORIES; seed++) {
            List<RegisterOperation> history = RandomHistory.small(new SplittableRandom(seed)).stream()
                    .map(RandomizedLinearizabilityTest::inMillis)
                    .map(RegisterOperation::withLastWriteWins)
                    .toList();
            Verdict verdict = new LinearizabilityCheck(Duration.ofMillis(1)).check(history);
            boolean expected = BruteForceCheck.isLinearizable(history, 1_000_000);
            assertThat(verdict instanceof Verdict.Linearizable)
                    .as("seed %s: %s", seed, history)
                    .isEqualTo(expected);
            linearizable += expected ? 1 : 0;
        }

        assertThat(linearizable).as("of %s", HISTORIES).isBetween(HISTORIES / 4, HISTORIES * 3 / 4);
    }

    @Test
    void acceptsGeneratedLinearizableHistories() {
        for (int seed = 0; seed < 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            List<RegisterOperation> history = new RandomHistory(random, 4, 80, 0.1).linearizable();

            assertThat(new LinearizabilityCheck(Duration.ZERO).check(history))
                    .as("seed %s", seed)
                    .isEqualTo(new Verdict.Linearizable());
        }
    }

    private static RegisterOperation inMillis(RegisterOperation operation) {
        return new RegisterOperation(
                operation.client(),
                operation.action(),
                operation.invokedNanos() * 1_000_000,
                operation.completedNanos() * 1_000_000,
                operation.result());
    }
}

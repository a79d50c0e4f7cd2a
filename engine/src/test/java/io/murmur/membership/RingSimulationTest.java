package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Simulates the agreement on rings under many seeds, and checks that each mutant is detected. */
class RingSimulationTest {

    private static final int SEEDS_PER_MUTANT = 200;

    /** The seed to try first for each mutant. The others are searched only if it no longer detects the mutant. */
    private static final Map<ConsensusMutant, Integer> DETECTING_SEEDS = Map.of(
            ConsensusMutant.FORGET_THE_VOTE_AT_RESTART, 119,
            ConsensusMutant.ANSWER_BEFORE_IT_IS_DURABLE, 32,
            ConsensusMutant.IGNORE_THE_ACCEPTED_RING, 6,
            ConsensusMutant.DECIDE_WITH_ONE_SHORT, 12);

    @Test
    void consensusIsSafeAndLiveUnderFaults() {
        long epochs = 0;
        for (long seed = 1; seed <= 3; seed++) {
            assertNoViolations(seed);
            epochs += RingScenario.epochs(seed);
        }
        assertThat(epochs).as("rings of the first three runs").isGreaterThan(30);
    }

    @Test
    @Tag("random")
    void keepsInvariantsUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(30), RingSimulationTest::assertNoViolations);
    }

    @Test
    @Tag("mutants")
    void oneSeedNameFoundsOneClusterOnlyIfEachLookupReturnsAMajority() {
        for (long seed = 1; seed <= 40; seed++) {
            assertThat(RingScenario.run(seed, RingScenario.SeedLookup.MAJORITY))
                    .as("seed %d", seed)
                    .isEmpty();
        }
        assertThat(IntStream.rangeClosed(1, 40)
                        .anyMatch(seed -> !RingScenario.run(seed, RingScenario.SeedLookup.HALF)
                                .isEmpty()))
                .isTrue();
    }

    private static void assertNoViolations(long seed) {
        assertThat(RingScenario.run(seed, ConsensusMutant.NONE))
                .as("seed %d", seed)
                .isEmpty();
    }

    @Test
    void equalSeedsGiveEqualRuns() {
        assertThat(RingScenario.digest(1)).isEqualTo(RingScenario.digest(1));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("mutants")
    void detectsMutant(ConsensusMutant mutant) {
        IntStream seeds = IntStream.concat(
                IntStream.of(DETECTING_SEEDS.getOrDefault(mutant, 1)), IntStream.rangeClosed(1, SEEDS_PER_MUTANT));

        assertThat(seeds.anyMatch(seed -> !RingScenario.run(seed, mutant).isEmpty()))
                .as("detected within %d seeds", SEEDS_PER_MUTANT)
                .isTrue();
    }
}

package io.murmur.scenarios;

import static io.murmur.scenarios.Mutant.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.SeedRunner;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the production engine through every scenario of the simulator, and verifies that no invariant is violated.
 * The regular tests run the first seed of each scenario, the gate ({@code slow}) some more, and the nightly run
 * ({@code soak}) the rest. Every fourth seed runs twice, to check determinism.
 */
class SimulationTest {

    /**
     * A scenario and its numbers of seeds.
     *
     * @param options the options of {@code ./murmur simulate} that select the scenario
     */
    record Run(String options, SeedRunner.Scenario scenario, int lastGateSeed, int lastSoakSeed) {
        @Override
        public String toString() {
            return ("./murmur simulate " + options).strip();
        }
    }

    private static final Run CHANGES = new Run("--changes", SimulationProfile.changes(NONE), 8, 100);

    static List<Run> runs() {
        return List.of(
                new Run("", SimulationProfile.cluster(NONE), 16, 80),
                CHANGES,
                new Run("--healing HINTS_ALONE", SimulationProfile.HINTS_ALONE.healing(NONE), 10, 60),
                new Run("--healing ROUNDS_ALONE", SimulationProfile.ROUNDS_ALONE.healing(NONE), 10, 60),
                new Run("--cuts", SimulationProfile.cuts(NONE), 20, 100),
                new Run("--replicas", SimulationProfile.replicas(NONE), 2, 66),
                new Run("--transactions", SimulationProfile.transactions(NONE), 2, 100),
                new Run("--collections", SimulationProfile.collections(NONE), 2, 60),
                new Run("--tags", SimulationProfile.tags(NONE), 4, 100),
                new Run("--regions", SimulationProfile.regions(NONE), 5, 150),
                new Run("--identity", Mutant.Scenario.IDENTITY.with(NONE), 40, 200),
                new Run("--atomic", SimulationProfile.atomic(NONE), 10, 250),
                new Run("--locks", SimulationProfile.locks(NONE), 3, 150),
                new Run("--queues", SimulationProfile.queues(NONE), 3, 60),
                new Run("--bounded", SimulationProfile.bounded(NONE), 6, 35),
                new Run("--atomic --bounded", SimulationProfile.atomicBounded(NONE), 6, 35),
                new Run("--upgrade", SimulationProfile.upgrade(NONE), 3, 40),
                new Run("--kept", SimulationProfile.clientCaching(NONE), 4, 20),
                new Run("--followed", SimulationProfile.changeFeed(NONE, false, false), 4, 20),
                new Run("--followed --atomic", SimulationProfile.changeFeed(NONE, true, false), 4, 10),
                new Run("--followed --bounded", SimulationProfile.changeFeed(NONE, false, true), 4, 10),
                new Run("--followed --cuts", SimulationProfile.cuts(NONE, true), 4, 10),
                new Run("--followed --healing HINTS_ALONE", SimulationProfile.HINTS_ALONE.healing(NONE, true), 4, 10),
                new Run(
                        "--followed --healing ROUNDS_ALONE",
                        SimulationProfile.ROUNDS_ALONE.healing(NONE, true),
                        4,
                        10));
    }

    @ParameterizedTest
    @MethodSource("runs")
    void invariantsHold(Run run) {
        assertPasses(run, 1, 1);
    }

    @ParameterizedTest
    @MethodSource("runs")
    @Tag("slow")
    void invariantsHoldForMoreSeeds(Run run) {
        assertPasses(run, 2, run.lastGateSeed());
    }

    @ParameterizedTest
    @MethodSource("runs")
    @Tag("soak")
    void invariantsHoldForManySeeds(Run run) {
        assertPasses(run, run.lastGateSeed() + 1, run.lastSoakSeed());
    }

    /** In this seed a node leaves, joins again, and is read before it has caught up with the purges in between. */
    @Test
    void previousReplicaServesNoStaleDataBeforeCatchingUp() {
        assertPasses(CHANGES, 251, 251);
    }

    private static void assertPasses(Run run, int firstSeed, int lastSeed) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        SeedRunner seeds =
                new SeedRunner(run.toString(), run.scenario(), new PrintStream(output, true, StandardCharsets.UTF_8));

        int failed = seeds.run(firstSeed, lastSeed);

        assertThat(failed).as(output.toString(StandardCharsets.UTF_8)).isZero();
    }
}

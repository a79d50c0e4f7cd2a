package io.murmur.scenarios;

import static io.murmur.scenarios.PlantedBug.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.Seeds;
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
    record Run(String options, Seeds.Scenario scenario, int lastGateSeed, int lastSoakSeed) {
        @Override
        public String toString() {
            return ("./murmur simulate " + options).strip();
        }
    }

    private static final Run CHANGES = new Run("--changes", Memory.changes(NONE), 12, 100);

    static List<Run> runs() {
        return List.of(
                new Run("", Memory.cluster(NONE), 25, 80),
                CHANGES,
                new Run("--healing HINTS_ALONE", Memory.HINTS_ALONE.healing(NONE), 15, 60),
                new Run("--healing ROUNDS_ALONE", Memory.ROUNDS_ALONE.healing(NONE), 15, 60),
                new Run("--cuts", Memory.cuts(NONE), 30, 100),
                new Run("--identity", PlantedBug.Scenario.IDENTITY.with(NONE), 60, 200),
                new Run("--atomic", Memory.atomic(NONE), 15, 250),
                new Run("--bounded", Memory.bounded(NONE), 10, 35),
                new Run("--atomic --bounded", Memory.atomicBounded(NONE), 10, 35),
                new Run("--kept", Memory.kept(NONE), 7, 20),
                new Run("--followed", Memory.followed(NONE, false, false), 7, 20),
                new Run("--followed --atomic", Memory.followed(NONE, true, false), 6, 10),
                new Run("--followed --bounded", Memory.followed(NONE, false, true), 6, 10),
                new Run("--followed --cuts", Memory.cuts(NONE, true), 6, 10),
                new Run("--followed --healing HINTS_ALONE", Memory.HINTS_ALONE.healing(NONE, true), 6, 10),
                new Run("--followed --healing ROUNDS_ALONE", Memory.ROUNDS_ALONE.healing(NONE, true), 6, 10));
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
    void formerReplicaServesNoStaleDataBeforeCatchingUp() {
        assertPasses(CHANGES, 251, 251);
    }

    private static void assertPasses(Run run, int firstSeed, int lastSeed) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        Seeds seeds = new Seeds(run.toString(), run.scenario(), new PrintStream(output, true, StandardCharsets.UTF_8));

        int failed = seeds.run(firstSeed, lastSeed);

        assertThat(failed).as(output.toString(StandardCharsets.UTF_8)).isZero();
    }
}

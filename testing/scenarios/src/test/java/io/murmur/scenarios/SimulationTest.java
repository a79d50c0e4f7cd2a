package io.murmur.scenarios;

import static io.murmur.scenarios.Mutant.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.SeedRunner;
import io.murmur.simulation.SimulationResult;
import io.murmur.simulation.Transcript;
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
 * The regular tests run the first seed of each scenario, and the nightly run ({@code soak}) the rest. Every fourth seed
 * runs twice, to check determinism.
 */
class SimulationTest {

    /** A scenario and its number of seeds. */
    record Run(Scenario scenario, int seeds) {
        @Override
        public String toString() {
            return scenario.command();
        }
    }

    private static final Run CHANGES = new Run(Scenario.CHANGES, 100);

    static List<Run> runs() {
        return List.of(
                new Run(Scenario.CLUSTER, 80),
                CHANGES,
                new Run(Scenario.HINTS, 60),
                new Run(Scenario.ROUNDS, 60),
                new Run(Scenario.CUTS, 100),
                new Run(Scenario.REPLICAS, 66),
                new Run(Scenario.TRANSACTIONS, 100),
                new Run(Scenario.COLLECTIONS, 60),
                new Run(Scenario.TAGS, 100),
                new Run(Scenario.REGIONS, 150),
                new Run(Scenario.ATOMIC, 250),
                new Run(Scenario.LOCKS, 150),
                new Run(Scenario.BANK, 60),
                new Run(Scenario.QUEUES, 60),
                new Run(Scenario.QUEUES_BOUNDED, 60),
                new Run(Scenario.BOUNDED, 35),
                new Run(Scenario.UPGRADE, 40),
                new Run(Scenario.IDENTITY, 200),
                new Run(Scenario.ATOMIC_BOUNDED, 35),
                new Run(Scenario.KEPT, 20),
                new Run(Scenario.FOLLOWED, 20),
                new Run(Scenario.FOLLOWED_ATOMIC, 10),
                new Run(Scenario.FOLLOWED_BOUNDED, 10),
                new Run(Scenario.FOLLOWED_CUTS, 10),
                new Run(Scenario.FOLLOWED_HINTS, 10),
                new Run(Scenario.FOLLOWED_ROUNDS, 10),
                new Run(Scenario.CONTENDED, 40),
                new Run(Scenario.ATOMIC_CONTENDED, 100),
                new Run(Scenario.TRANSACTIONS_CONTENDED, 20),
                new Run(Scenario.COLLECTIONS_CONTENDED, 20),
                new Run(Scenario.TAGS_CONTENDED, 20),
                new Run(Scenario.BANK_CONTENDED, 20),
                new Run(Scenario.REGIONS_CONTENDED, 20),
                new Run(Scenario.UPGRADE_CONTENDED, 20));
    }

    @ParameterizedTest
    @MethodSource("runs")
    void invariantsHold(Run run) {
        assertPasses(run, 1, 1);
    }

    @ParameterizedTest
    @MethodSource("runs")
    @Tag("soak")
    void invariantsHoldForManySeeds(Run run) {
        assertPasses(run, 2, run.seeds());
    }

    /** In this seed a node leaves, joins again, and is read before it has caught up with the purges in between. */
    @Test
    void previousReplicaServesNoStaleDataBeforeCatchingUp() {
        assertPasses(CHANGES, 251, 251);
    }

    /** In this seed a node holds a write while it checks its clock, and the client's retry is overwritten meanwhile. */
    @Test
    void writeThatWaitedForTheClockCheckIsNotAppliedAgain() {
        assertPasses(new Run(Scenario.ATOMIC, 0), 213, 213);
    }

    /** In this seed a transaction writes pages ahead for one key, and its rerun creates a collection at another. */
    @Test
    @Tag("slow")
    void rerunMayCreateItsCollectionAtAnotherKey() {
        assertPasses(new Run(Scenario.COLLECTIONS, 0), 12, 12);
    }

    /** A node's counters start at zero after each crash, so one seed can show very few. */
    @Test
    @Tag("slow")
    void transactionWorkloadExercisesTransfersAndGroups() {
        int transferred = 0;
        int grouped = 0;
        for (int seed = 1; seed <= 10 && Math.min(transferred, grouped) < 20; seed++) {
            SimulationResult result = Scenario.TRANSACTIONS.with(NONE).run(seed, Transcript.NONE);
            transferred += result.count("transactions transferred");
            grouped += result.count("transactions grouped");
        }

        assertThat(List.of(transferred, grouped)).allMatch(count -> count >= 20);
    }

    private static void assertPasses(Run run, int firstSeed, int lastSeed) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        SeedRunner seeds = new SeedRunner(
                run.toString(), run.scenario().with(NONE), new PrintStream(output, true, StandardCharsets.UTF_8));

        int failed = seeds.run(firstSeed, lastSeed);

        assertThat(failed).as(output.toString(StandardCharsets.UTF_8)).isZero();
    }
}

package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.Outcome;
import io.murmur.simulation.Seeds;
import io.murmur.simulation.Transcript;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Quorum and store, as they ship, in the simulator. {@code ./murmur simulate} runs any number of seeds and replays one. */
class SimulationTest {

    private static final int SEEDS = 80;
    private static final int SEEDS_WITH_CHANGES = 40;
    private static final int SEEDS_OF_HEALING = 60;
    private static final int SEEDS_OF_CUTS = 100;
    private static final int SEEDS_OF_ATOMIC_OPERATIONS = 40;
    private static final int SEEDS_OF_IDENTITY = 200;
    private static final int SEEDS_OF_EVICTION = 35;
    private static final int SEEDS_OF_KEPT_VALUES = 20;
    private static final int SEEDS_OF_FOLLOWERS = 20;
    private static final int SEEDS_FOR_A_BUG = 200;

    @Test
    void everyPromiseHoldsUnderEverySeedAndARunOfTheSameSeedIsTheSame() {
        assertNoneFails("", Memory.cluster(PlantedBug.NONE), 1, SEEDS);
    }

    @Test
    void everyPromiseHoldsWhileTheRingChanges() {
        assertNoneFails("--changes", Memory.changes(PlantedBug.NONE), 1, SEEDS_WITH_CHANGES);
    }

    @Test
    @Tag("slow")
    @Tag("soak")
    void everyPromiseHoldsWhileTheRingChangesUnderManySeeds() {
        assertNoneFails("--changes", Memory.changes(PlantedBug.NONE), SEEDS_WITH_CHANGES + 1, 100);
    }

    @ParameterizedTest
    @EnumSource(names = {"HINTS_ALONE", "ROUNDS_ALONE"})
    void whoWasAwayIsBroughtUpToDateByEitherAlone(Memory by) {
        assertNoneFails("--healing " + by, by.healing(PlantedBug.NONE), 1, SEEDS_OF_HEALING);
    }

    @Test
    void everyNodeServesASecondAfterEachOfManyCuts() {
        assertNoneFails("--cuts", Memory.cuts(PlantedBug.NONE), 1, SEEDS_OF_CUTS);
    }

    @Test
    void clustersStayApartAndACopyDoesNotTakeThePlaceOfTheOriginal() {
        assertNoneFails("--identity", PlantedBug.Scenario.IDENTITY.with(PlantedBug.NONE), 1, SEEDS_OF_IDENTITY);
    }

    @Test
    void aCacheThatEvictsAnswersWithTheNewestValueOrNone() {
        assertNoneFails("--bounded", Memory.bounded(PlantedBug.NONE), 1, SEEDS_OF_EVICTION);
    }

    @Test
    void atomicOperationsAreLinearizableWhileValuesAreEvicted() {
        assertNoneFails("--atomic --bounded", Memory.atomicBounded(PlantedBug.NONE), 1, SEEDS_OF_EVICTION);
    }

    @Test
    void whoKeepsAValueHearsSoonThatItHasChanged() {
        assertNoneFails("--kept", Memory.kept(PlantedBug.NONE), 1, SEEDS_OF_KEPT_VALUES);
    }

    @Test
    void whoFollowsACacheIsToldOfEveryChange() {
        assertNoneFails("--followed", Memory.followed(PlantedBug.NONE, false, false), 1, SEEDS_OF_FOLLOWERS);
        assertNoneFails(
                "--followed --atomic", Memory.followed(PlantedBug.NONE, true, false), 1, SEEDS_OF_FOLLOWERS / 2);
        assertNoneFails(
                "--followed --bounded", Memory.followed(PlantedBug.NONE, false, true), 1, SEEDS_OF_FOLLOWERS / 2);
        assertNoneFails("--followed --cuts", Memory.cuts(PlantedBug.NONE, true), 1, SEEDS_OF_FOLLOWERS / 2);
        for (Memory by : List.of(Memory.HINTS_ALONE, Memory.ROUNDS_ALONE)) {
            assertNoneFails("--followed --healing " + by, by.healing(PlantedBug.NONE, true), 1, SEEDS_OF_FOLLOWERS / 2);
        }
    }

    /** {@code ./murmur simulate --atomic 5000} for more. */
    @Test
    void atomicOperationsAreLinearizable() {
        assertNoneFails("--atomic", Memory.atomic(PlantedBug.NONE), 1, SEEDS_OF_ATOMIC_OPERATIONS);
    }

    @Test
    @Tag("slow")
    @Tag("soak")
    void atomicOperationsAreLinearizableUnderManySeeds() {
        assertNoneFails("--atomic", Memory.atomic(PlantedBug.NONE), 1, 250);
    }

    /** In this one a node leaves and joins once more, and is read before it has caught up with what was forgotten meanwhile. */
    @Test
    void aFormerOwnerShowsNothingOldBeforeItHasCaughtUp() {
        assertNoneFails("--changes", Memory.changes(PlantedBug.NONE), 251, 251);
    }

    private static void assertNoneFails(String options, Seeds.Scenario scenario, int first, int last) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Seeds seeds = new Seeds(
                "./murmur simulate " + options, scenario, new PrintStream(printed, true, StandardCharsets.UTF_8));

        int failed = seeds.run(first, last);

        assertThat(failed).as(printed.toString(StandardCharsets.UTF_8)).isZero();
    }

    /**
     * But for two: one has a test of its own, {@link OldHintTest}. And since reads wait for the writes before them, no seed up to 300 notices
     * BALLOT_NOT_DURABLE, whose promises were answered before those writes had been applied: it needs a mistake that shows again.
     */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NONE", "TAKE_A_HINT_OLDER_THAN_THE_PURGE_BOUNDARY", "BALLOT_NOT_DURABLE"})
    void aPlantedBugIsCaught(PlantedBug bug) {
        assertThat(IntStream.rangeClosed(1, SEEDS_FOR_A_BUG).parallel().anyMatch(seed -> !isPassed(seed, bug)))
                .as("a seed up to " + SEEDS_FOR_A_BUG + " catches it")
                .isTrue();
    }

    private static boolean isPassed(long seed, PlantedBug bug) {
        Outcome outcome = bug.scenario.with(bug).run(seed, Transcript.NONE);
        return outcome.violations().isEmpty();
    }
}

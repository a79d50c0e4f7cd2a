package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingChange;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.InstalledBuilds;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Verifies that the cluster version rises only if no participant can still run the previous build. */
class FinalizationTest {

    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final NodeId JOINER = new NodeId(4, 4);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String FINALIZED = "finalized";

    private final World world = new World(1, WorldSettings.DEFAULT, this::start, Transcript.NONE);
    private Mutant mutant = Mutant.NONE;
    private final InstalledBuilds builds = new InstalledBuilds(
            world,
            (node, plan, build) ->
                    MurmurProcess.upgrading(mutant, SimulationProfile.LONG).start(node, plan, build));
    private final Queue<String> results = new ArrayDeque<>();

    @AfterEach
    void onlyMutantsViolateInvariants() {
        world.run(Duration.ofSeconds(2));
        if (mutant == Mutant.NONE) {
            assertThat(world.violations()).isEmpty();
        } else {
            assertThat(world.violations().toString()).contains("previous build");
        }
    }

    @Test
    void currentBuildsFoundClusterWithNewestVersion() {
        found(A, B, C);

        assertThat(builds.isFinalized()).isTrue();
        assertThat(finalizeUpgrade()).isEqualTo(FINALIZED);
    }

    @Test
    void acceptsNewFeatureOnlyAfterFinalization() {
        foundAndUpgrade();

        assertThat(useNewFeature()).contains("needs cluster version " + ClusterVersion.TEST_ONLY, "upgrade finalize");
        assertThat(finalizeUpgrade()).isEqualTo(FINALIZED);
        assertThat(useNewFeature()).isEqualTo("accepted");
    }

    @Test
    void outdatedMemberPreventsFinalizationAndLeavesRollbackPossible() {
        found(A, B);

        assertThat(finalizeUpgrade()).contains("not supported by 'n3'");
        assertThat(rollBack(A)).isTrue();
    }

    @Test
    void memberThatIsDownPreventsFinalizationAndLeavesRollbackPossible() {
        foundAndUpgrade();
        world.kill(C);

        assertThat(finalizeUpgrade()).contains("no response from 'n3'");
        assertThat(rollBack(B)).isTrue();
    }

    @Test
    void refusesRollbackBetweenPledgeAndDecisionAndAfterwards() {
        Runnable resume = pauseAfterPledges();

        assertThat(rollBack(C)).isFalse();
        resume.run();
        assertThat(awaitResult()).isEqualTo(FINALIZED);
        assertThat(rollBack(A)).isFalse();
    }

    @Test
    void outdatedNodeThatJoinsAfterPledgesPreventsFinalization() {
        Runnable resume = pauseAfterPledges();
        world.start(JOINER);
        await(() -> Objects.requireNonNull(world.ringOf(B)).member(JOINER) != null);
        resume.run();

        assertThat(awaitResult()).contains("the ring changed");
        assertThat(finalizeUpgrade()).isNotEqualTo(FINALIZED);
        assertThat(rollBack(B)).isTrue();
    }

    @Test
    void asksNodeThatIsStillJoining() {
        foundAndUpgrade();
        world.start(JOINER);
        await(() -> Objects.requireNonNull(world.ringOf(A)).transition() != null);
        world.kill(JOINER);

        assertThat(finalizeUpgrade()).contains("no response from 'n4'");
    }

    @Test
    void pledgesEndAfterCoordinatorCrashesAndOthersRestart() {
        pauseAfterPledges();
        world.crash(A);
        restart(B, true);
        restart(C, true);
        world.run(TIMEOUT);

        assertThat(rollBack(B)).isTrue();
    }

    @Test
    void mutantAllowsRollbackAfterPledge() {
        mutant = MembershipMutants.FORGET_VERSION_PLEDGE;
        Runnable resume = pauseAfterPledges();
        rollBack(C);
        resume.run();

        assertThat(awaitResult()).isEqualTo(FINALIZED);
    }

    @Test
    void mutantFinalizesWithOutdatedMember() {
        mutant = MembershipMutants.FINALIZE_WITH_OUTDATED_NODE;
        found(A, B);

        assertThat(finalizeUpgrade()).isEqualTo(FINALIZED);
    }

    @Test
    void mutantSendsNewestVersionToOutdatedFounder() {
        mutant = MembershipMutants.FOUND_WITH_NEWEST_VERSION;
        found(A, B);
    }

    private SimulatedProcess start(NodeEnvironment node) throws IOException {
        String name = "n" + node.id().low();
        Member self = new Member(node.id(), name, name, 7000, "region", "zone", 1);
        return builds.start(
                node, new ChangeScenario.Plan(self, List.of(node.id().equals(JOINER) ? B : A), 3, 4, 3, null));
    }

    private void found(NodeId... upgraded) {
        List.of(A, B, C).forEach(node -> world.addNode(node, "n" + node.low()));
        world.addSpare(JOINER, "n4");
        List.of(upgraded).forEach(node -> builds.install(node, true));
        world.startAll();
        await(() -> world.ringOf(A) != null);
        world.run(Duration.ofSeconds(1));
    }

    private void foundAndUpgrade() {
        found(A, B);
        restart(C, true);
    }

    /** Starts a finalization whose proposal makes no progress until the returned action runs. */
    private Runnable pauseAfterPledges() {
        foundAndUpgrade();
        Runnable resume = world.blockRingUpdates(A);
        requestFinalization();
        world.run(Duration.ofSeconds(1));
        assertThat(builds.isFinalized()).isFalse();
        return resume;
    }

    private void restart(NodeId node, boolean isCurrent) {
        world.crash(node);
        builds.install(node, isCurrent);
        world.start(node);
    }

    private boolean rollBack(NodeId node) {
        restart(node, false);
        return builds.runsPrevious(node);
    }

    private void requestFinalization() {
        builds.finalizeThrough(A, rejection -> results.add(rejection == null ? FINALIZED : rejection));
    }

    private String finalizeUpgrade() {
        requestFinalization();
        return awaitResult();
    }

    private String useNewFeature() {
        world.runInProcess(
                A,
                process -> ((MurmurProcess) process)
                        .engine()
                        .change(
                                new RingChange.TestOnly(A),
                                (ring, rejection) -> results.add(rejection == null ? "accepted" : rejection)));
        return awaitResult();
    }

    private String awaitResult() {
        await(() -> !results.isEmpty());
        return results.remove();
    }

    private void await(BooleanSupplier condition) {
        assertThat(world.runUntil(condition, TIMEOUT)).isTrue();
    }
}

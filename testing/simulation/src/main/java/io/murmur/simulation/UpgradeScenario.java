package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link ChangeScenario} during a rolling upgrade. Mixed builds found the cluster. An operator upgrades the nodes,
 * rolls them back, upgrades them again and finalizes, while also rolling nodes back at the worst moment.
 */
public final class UpgradeScenario {

    /** Faults continue until the upgrade is complete or this time has passed, even if the workload ends earlier. */
    private static final Duration MAX_FAULT_TIME = Duration.ofSeconds(40);

    private static final int MAX_LATE_ROLLBACKS = 3;

    private @Nullable InstalledBuilds installed;

    private UpgradeScenario() {}

    /** Runs the scenario for one random seed, with the given workload. */
    public static SimulationResult run(
            long seed,
            ScenarioSettings settings,
            InstalledBuilds.Factory factory,
            Workload.Factory loadFactory,
            Transcript transcript) {
        UpgradeScenario scenario = new UpgradeScenario();
        return ChangeScenario.run(
                seed,
                settings,
                (environment, plan) ->
                        Objects.requireNonNull(scenario.installed).start(environment, plan),
                context -> {
                    scenario.installed = new InstalledBuilds(context.world(), factory);
                    return new Operator(context.world(), scenario.installed, loadFactory.create(context));
                },
                transcript,
                ChangeScenario.Loss.MACHINES);
    }

    private enum Phase {
        UP,
        BACK,
        FINALIZE
    }

    /** Adds the upgrade to a workload. */
    private static final class Operator implements Workload {
        private final World world;
        private final InstalledBuilds builds;
        private final Workload load;
        private final RandomGenerator random;
        private final int maxPauseMillis;
        private Phase phase = Phase.UP;
        private int lateRollbacks;
        private boolean isAwaited = true;
        private boolean isComplete;

        Operator(World world, InstalledBuilds builds, Workload load) {
            this.world = world;
            this.builds = builds;
            this.load = load;
            this.random = world.newRandom();
            this.maxPauseMillis = random.nextInt(300, 2_000);
            NodeId outdated = pick(random, world.nodes());
            world.nodes().forEach(node -> builds.install(node, !node.equals(outdated) && random.nextBoolean()));
        }

        @Override
        public void start() {
            load.start();
            world.after(MAX_FAULT_TIME, () -> isAwaited = false);
            scheduleStep();
        }

        private void scheduleStep() {
            world.after(Duration.ofMillis(100 + random.nextInt(maxPauseMillis)), () -> {
                step();
                scheduleStep();
            });
        }

        private void step() {
            boolean isRollback = phase == Phase.BACK;
            List<NodeId> pending = world.nodes().stream()
                    .filter(node -> builds.runsPrevious(node) != isRollback)
                    .toList();
            isComplete = pending.isEmpty() && builds.isFinalized();
            if (!pending.isEmpty()) {
                restart(pick(random, pending), !isRollback);
            } else if (phase != Phase.FINALIZE) {
                phase = isRollback ? Phase.FINALIZE : Phase.BACK;
                return;
            }
            if (phase == Phase.FINALIZE && pending.size() <= 2 && !builds.isFinalized()) {
                finalizeUpgrade();
            }
        }

        private void finalizeUpgrade() {
            builds.finalizeThrough(
                    pick(random, world.nodes()),
                    rejection -> world.count(rejection == null ? "finalizations" : "finalizations rejected"));
            if (lateRollbacks < MAX_LATE_ROLLBACKS && random.nextBoolean()) {
                lateRollbacks++;
                world.after(Duration.ofMillis(random.nextInt(30)), () -> restart(pick(random, world.nodes()), false));
            }
        }

        private void restart(NodeId node, boolean isCurrent) {
            world.count(isCurrent ? "upgrades" : "rollbacks");
            builds.install(node, isCurrent);
            world.kill(node);
            world.start(node);
        }

        @Override
        public void startFinalReads(List<NodeId> coordinators) {
            if (!world.runUntil(
                    () -> isComplete && world.nodes().stream().allMatch(world::isUp), Duration.ofMinutes(2))) {
                world.violation(
                        new Violation("after faults end, an upgrade can be finalized", "stuck in phase " + phase));
            }
            // Restarted nodes need time to discover each other.
            world.run(Duration.ofSeconds(5));
            load.startFinalReads(coordinators);
        }

        @Override
        public boolean isDone() {
            return load.isDone() && (isComplete || !isAwaited);
        }

        @Override
        public List<Violation> check(long healedNanos) {
            return load.check(healedNanos);
        }

        @Override
        public String toString() {
            return load + ", during an upgrade";
        }
    }
}

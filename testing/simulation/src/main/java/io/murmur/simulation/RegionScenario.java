package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Runs an {@link AtomicWorkload} in one of two regions, whose history must be linearizable. In addition to the usual faults,
 * the regions are cut off from each other repeatedly, and a client reads the same keys in the other region.
 */
public final class RegionScenario {

    private static final Workload.Factory LOAD = new Workload.Factory() {
        @Override
        public Workload create(Workload.Context context) {
            return new RegionLoad(context);
        }

        @Override
        public boolean needsTwoRegions() {
            return true;
        }
    };

    private RegionScenario() {}

    /** Runs one seed with a fixed ring. */
    public static SimulationResult run(
            long seed, ScenarioSettings settings, ProcessFactory factory, Transcript transcript) {
        return ClusterScenario.run(seed, settings, factory, LOAD, transcript);
    }

    /** Runs one seed with a changing ring. */
    public static SimulationResult run(
            long seed, ScenarioSettings settings, ChangeScenario.ClusterFactory factory, Transcript transcript) {
        return ChangeScenario.run(seed, settings, factory, LOAD, transcript);
    }

    private static final class RegionLoad implements Workload {

        private final World world;
        private final RandomGenerator random;
        private final AtomicWorkload home;
        private final ClientEnvironment reader;
        private long lastId;

        RegionLoad(Context context) {
            world = context.world();
            random = world.newRandom();
            reader = world.addClient(Topology.idOf("~", 1), "remote-reader", (from, reply) -> {});
            home = new AtomicWorkload(new Context(
                    context.seed(),
                    world,
                    context.random(),
                    () -> inRegion(context.coordinators().get(), true),
                    context.levels(),
                    context.quorums(),
                    context.isRingFixed(),
                    context.settings()));
        }

        private static List<NodeId> inRegion(List<NodeId> nodes, boolean isHome) {
            return nodes.stream()
                    .filter(node -> (node.low() % 2 == 1) == isHome)
                    .toList();
        }

        @Override
        public void start() {
            home.start();
            readRemotely();
            scheduleCut();
        }

        private void readRemotely() {
            reader.timers().after(Duration.ofMillis(random.nextLong(200)), () -> {
                if (!home.isDone()) {
                    List<NodeId> remote = inRegion(world.nodes(), false);
                    Key key = home.keys().get(random.nextInt(home.keys().size()));
                    long deadlineNanos = reader.clock().monotonicNanos() + ClusterScenario.CLIENT_TIMEOUT.toNanos();
                    reader.network()
                            .send(
                                    remote.get(random.nextInt(remote.size())),
                                    new ClientRequest.Get(++lastId, 0, deadlineNanos, key, Consistency.LOCAL_QUORUM));
                    readRemotely();
                }
            });
        }

        private void scheduleCut() {
            world.after(Duration.ofMillis(random.nextLong(3_000)), () -> {
                if (!home.isDone()) {
                    world.count("cuts between regions");
                    Set<NodeId> near = new LinkedHashSet<>(inRegion(world.nodes(), true));
                    Set<NodeId> far = new LinkedHashSet<>(inRegion(world.nodes(), false));
                    List<Runnable> undoActions = List.of(world.cut(near, far), world.cut(far, near));
                    world.after(Duration.ofMillis(random.nextLong(4_000)), () -> {
                        undoActions.forEach(Runnable::run);
                        if (!home.isDone()) {
                            scheduleCut();
                        }
                    });
                }
            });
        }

        @Override
        public void startFinalReads(List<NodeId> coordinators) {
            home.startFinalReads(inRegion(coordinators, true));
        }

        @Override
        public boolean isDone() {
            return home.isDone();
        }

        @Override
        public List<Violation> check(long healedNanos) {
            return home.check(healedNanos);
        }

        @Override
        public String toString() {
            return home + ", in one region";
        }
    }
}

package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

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
 * Runs an {@link AtomicWorkload} in one of two regions, whose history must be linearizable. In addition to the usual
 * faults, the regions are cut off from each other repeatedly, and a client reads the same keys in the other region.
 */
public final class RegionWorkload implements Workload {

    public static final Workload.Factory FACTORY = new Workload.Factory() {
        @Override
        public Workload create(Workload.Context context) {
            return new RegionWorkload(context);
        }

        @Override
        public boolean needsTwoRegions() {
            return true;
        }
    };

    private final World world;
    private final RandomGenerator random;
    private final AtomicWorkload home;
    private final ClientProcess reader;

    private RegionWorkload(Context context) {
        world = context.world();
        random = world.newRandom();
        reader = new ClientProcess(world, Topology.idOf("~", 1), "remote-reader");
        home = new AtomicWorkload(
                new Context(
                        context.seed(),
                        world,
                        context.random(),
                        () -> inRegion(context.coordinators().get(), true),
                        context.levels(),
                        context.quorums(),
                        context.isRingFixed(),
                        context.settings()),
                true);
    }

    private static List<NodeId> inRegion(List<NodeId> nodes, boolean isHome) {
        return nodes.stream().filter(node -> (node.low() % 2 == 1) == isHome).toList();
    }

    @Override
    public void start() {
        home.start();
        readRemotely();
        scheduleCut();
    }

    private void readRemotely() {
        world.after(Duration.ofMillis(random.nextLong(200)), () -> {
            if (!home.isDone()) {
                Key key = pick(random, home.keys());
                reader.send(
                        pick(random, inRegion(world.nodes(), false)),
                        ClusterScenario.CLIENT_TIMEOUT,
                        (id, deadline) -> new ClientRequest.Get(id, 0, deadline, key, Consistency.LOCAL_QUORUM),
                        reply -> {});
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

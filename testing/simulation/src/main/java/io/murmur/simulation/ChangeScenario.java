package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingChange.Abort;
import io.murmur.model.ring.RingChange.Leave;
import io.murmur.model.ring.RingChange.Move;
import io.murmur.model.ring.RingChange.Remove;
import io.murmur.model.ring.Transition;
import io.murmur.peer.RingMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a cluster whose ring changes. The cluster bootstraps from its seed nodes. Under client load and faults,
 * nodes join, leave, move, fail permanently, and are removed or replaced. Some changes are requested concurrently, and
 * some are aborted. After the faults end, all nodes must converge on one ring. Then every key is read, and
 * the {@link Workload} checks the history.
 *
 * <p>Some seeds target a case that random faults rarely produce: a node leaves without receiving the new ring, and its
 * clients keep using it. That node and one remaining replica form a majority of the old replicas but not of the new
 * ones. Only the epoch check on requests then prevents the loss of an acknowledged write.
 *
 * <p>At most one ring member is permanently lost at a time, because two losses could destroy a majority of a key's
 * replicas.
 */
public final class ChangeScenario {

    private static final int MAX_NODES = 15;
    private static final int REPLICAS = 3;
    private static final Duration FOUNDING_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration RING_CONVERGENCE_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration MAX_STALE_RING_TIME = Duration.ofMinutes(2);

    /** In one of this many seeds, a node leaves without receiving the new ring. */
    private static final int STALE_LEAVE_SEED_INTERVAL = 4;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final long MAX_EVENTS = 20_000_000;

    /**
     * The startup configuration of a process.
     *
     * @param self the node's identity and location
     * @param seeds the IDs of the seed nodes
     * @param initialNodes the number of nodes that the seeds must discover before they create the cluster
     * @param replaces the dead member that this node replaces, or null
     */
    public record Plan(
            Member self,
            List<NodeId> seeds,
            int initialNodes,
            int partitions,
            int replicas,
            @Nullable NodeId replaces) {}

    /** The way in which nodes lose their data, also during ring changes. */
    public enum Loss {
        /** Nodes fail permanently, and operators remove or replace them. */
        MACHINES,
        /** Nodes restart with an empty disk. The cluster must recover without an operator. */
        WIPES,
        /** One node has a {@link DiskRollback}. The cluster must recover without an operator. */
        ROLLBACK,
        /** One node has {@link BitRot}. The cluster must recover without an operator. */
        BIT_ROT;

        /** Returns whether a node loses data, and needs all other replicas to rebuild it. */
        boolean needsRebuild() {
            return this == ROLLBACK || this == BIT_ROT;
        }
    }

    /** Starts a process, which recovers its state from its disk. */
    @FunctionalInterface
    public interface ClusterFactory {
        SimulatedProcess start(NodeEnvironment environment, Plan plan) throws Exception;
    }

    private final long seed;
    private final ScenarioSettings settings;
    private final World world;
    private final RandomGenerator random;
    private final Loss loss;
    private final boolean hasStaleLeave;
    private final boolean hasTwoRegions;

    /** The lowest replication factor that operators request. If it is 1, no member is lost permanently. */
    private final int minReplicas;

    private final int initialNodes;
    private final int partitions;
    private final List<NodeId> seeds = new ArrayList<>();
    private final Map<NodeId, Member> machines = new LinkedHashMap<>();
    private final List<NodeId> spares = new ArrayList<>();
    private final Map<NodeId, NodeId> replacements = new LinkedHashMap<>();
    private final Workload load;
    private final FaultSchedule faults;
    private final int zones;
    private final long gapMillis;
    private boolean isWorkloadDone;

    private ChangeScenario(
            long seed,
            ScenarioSettings settings,
            ClusterFactory factory,
            Workload.Factory loadFactory,
            Transcript transcript,
            Loss loss) {
        this.seed = seed;
        this.loss = loss;
        this.settings = settings;
        this.world = new World(
                seed,
                WorldSettings.DEFAULT,
                environment -> factory.start(environment, plan(environment.id())),
                transcript);
        this.random = world.newRandom();
        this.zones = random.nextInt(1, 4);
        this.hasTwoRegions = loadFactory.needsTwoRegions();
        this.hasStaleLeave = loss == Loss.MACHINES
                && !hasTwoRegions
                && seed % STALE_LEAVE_SEED_INTERVAL == 0
                && !settings.changesReplicas();
        this.minReplicas = settings.changesReplicas() && random.nextInt(3) > 0 ? 1 : 2;
        this.initialNodes = hasStaleLeave || settings.changesReplicas()
                ? REPLICAS + random.nextInt(1, 3)
                : random.nextInt(hasTwoRegions ? 2 * REPLICAS : loss == Loss.MACHINES ? 1 : REPLICAS, 8);
        this.partitions = random.nextBoolean() || hasStaleLeave || settings.changesReplicas() ? 4 : 16;
        this.gapMillis = random.nextLong(300, hasStaleLeave || settings.changesReplicas() ? 1_500 : 6_000);
        int seedCount = random.nextInt(1, Math.min(3, initialNodes) + 1);
        for (int i = 0; i < MAX_NODES; i++) {
            String name = String.valueOf((char) ('a' + i));
            NodeId id = Topology.idOf(name, i + 1);
            String zone = "zone-" + i % zones;
            machines.put(
                    id,
                    new Member(
                            id,
                            name,
                            name,
                            7000,
                            hasTwoRegions ? "region-" + i % 2 : "region",
                            zone,
                            1 + random.nextInt(2)));
            if (i < initialNodes) {
                world.addNode(id, name);
            } else {
                world.addSpare(id, name);
                spares.add(id);
            }
            if (i < seedCount) {
                seeds.add(id);
            }
        }
        this.load = loadFactory.create(new Workload.Context(
                seed,
                world,
                random,
                hasStaleLeave ? this::coordinators : world::nodes,
                () -> LevelMix.MAJORITIES.withSloppyWrites(settings.sloppyFraction(), random),
                Quorum::onChangingRing,
                false,
                settings));
        long maxSkewMillis =
                random.nextBoolean() ? ClusterScenario.MAX_CLOCK_DRIFT.toMillis() / 2 : random.nextLong(50);
        // No clock steps: a changing ring may shrink to one member, whose clock is then a majority.
        this.faults = hasStaleLeave
                ? new FaultSchedule(world, world.newRandom(), maxSkewMillis, List.of(FaultSchedule.Kind.LOSS))
                : new FaultSchedule(world, world.newRandom(), maxSkewMillis, true, false);
        if (settings.exercisesLeases()) {
            faults.addLeaseFaults();
        }
    }

    private Plan plan(NodeId id) {
        Member self = Objects.requireNonNull(machines.get(id));
        return new Plan(self, seedsFor(id), initialNodes, partitions, REPLICAS, replacements.get(id));
    }

    /** Returns the seed nodes for a process. The original seeds keep their list; other nodes get current members. */
    private List<NodeId> seedsFor(NodeId id) {
        Ring ring = world.newestRingEver();
        if (ring == null || seeds.contains(id)) {
            return List.copyOf(seeds);
        }
        return ring.members().stream()
                .map(Member::id)
                .filter(member -> !world.isLost(member) && !member.equals(id))
                .limit(3)
                .toList();
    }

    /**
     * Returns the candidate coordinators, weighted so that nodes with blocked ring updates get about half of the
     * requests.
     */
    private List<NodeId> coordinators() {
        List<NodeId> nodes = world.nodes();
        List<NodeId> staleNodes =
                nodes.stream().filter(world::areRingUpdatesBlocked).toList();
        List<NodeId> coordinators = new ArrayList<>(nodes);
        while (!staleNodes.isEmpty() && coordinators.size() < 2 * nodes.size()) {
            coordinators.addAll(staleNodes);
        }
        return coordinators;
    }

    /** Runs the scenario for one random seed, with the given workload. */
    public static SimulationResult run(
            long seed,
            ScenarioSettings settings,
            ClusterFactory factory,
            Workload.Factory loadFactory,
            Transcript transcript,
            Loss loss) {
        return new ChangeScenario(seed, settings, factory, loadFactory, transcript, loss).run();
    }

    private SimulationResult run() {
        int operators = hasStaleLeave ? 1 : random.nextInt(1, 3);
        String scenario = initialNodes + " initial nodes, " + seeds.size() + " seeds, " + zones + " zones, "
                + partitions + " partitions, " + operators + " operators, " + load + "; " + faults;
        world.log("world", "seed " + seed + ": " + scenario);
        world.startAll();
        if (!world.runUntil(() -> world.newestRing() != null, FOUNDING_TIMEOUT)) {
            violate("a cluster is founded", "no ring after " + FOUNDING_TIMEOUT);
            return outcome(scenario);
        }
        faults.start();
        if (loss == Loss.ROLLBACK) {
            new DiskRollback(world, pick(random, world.nodes()), () -> isWorkloadDone).start();
        } else if (loss == Loss.BIT_ROT) {
            new BitRot(world, pick(random, world.nodes()), () -> isWorkloadDone).start();
        }
        for (int number = 1; number <= operators; number++) {
            new Operator(number).start();
        }
        load.start();
        world.awaitClients(load::isDone, MAX_EVENTS, "the workload");
        isWorkloadDone = true;
        faults.end();
        world.healAndAwaitNodes();
        if (!world.runUntil(this::hasRingConverged, RING_CONVERGENCE_TIMEOUT)) {
            violate("after faults end, all nodes converge on one ring (invariant 7)", describeRings());
        }
        ConvergenceCheck replicas = new ConvergenceCheck(world, () -> hasRingConverged() ? world.newestRing() : null);
        replicas.awaitCleanup(CLEANUP_TIMEOUT);
        replicas.await(ClusterScenario.CONVERGENCE_TIMEOUT);
        world.run(settings.finalReadDelay());
        Ring ring = world.newestRing();
        if (ring != null) {
            List<NodeId> members = ring.members().stream().map(Member::id).toList();
            load.startFinalReads(members);
            world.awaitClients(load::isDone, MAX_EVENTS, "the final reads");
        }
        return outcome(scenario);
    }

    /** Returns whether all nodes have the same ring, with no change in progress and no permanently lost member. */
    private boolean hasRingConverged() {
        Ring newest = world.newestRing();
        if (newest == null || newest.transition() != null) {
            return false;
        }
        for (Member member : newest.members()) {
            if (world.isLost(member.id())) {
                return false;
            }
        }
        return world.nodes().stream().allMatch(node -> newest.equals(world.ringOf(node)));
    }

    private String describeRings() {
        StringBuilder text = new StringBuilder("newest " + world.newestRing());
        for (NodeId node : world.nodes()) {
            Ring ring = world.ringOf(node);
            text.append(", ")
                    .append(world.formatter().of(node))
                    .append(world.isUp(node) ? " at " : " down at ")
                    .append(ring == null ? 0 : ring.epoch());
        }
        return text.toString();
    }

    private void violate(String invariant, String evidence) {
        world.violation(new Violation(invariant, evidence));
    }

    private SimulationResult outcome(String scenario) {
        load.check(world.nowNanos()).forEach(world::violation);
        return new SimulationResult(seed, scenario, world.violations(), world.digest(), world.counts());
    }

    /** A simulated administrator who inspects the newest ring and requests changes through random nodes. */
    private final class Operator {

        private final ClientEnvironment environment;
        private final RandomGenerator operatorRandom = world.newRandom();
        private long lastId;

        Operator(int number) {
            String name = "operator-" + number;
            environment = world.addClient(Topology.idOf("}", number), name, (from, message) -> {
                if (message instanceof RingMessage.ChangeReply reply) {
                    world.count(reply.rejection() == null ? "ring changes started" : "ring changes rejected");
                }
            });
        }

        void start() {
            environment.timers().after(Duration.ofMillis(operatorRandom.nextLong(2 * gapMillis)), () -> {
                Ring ring = world.newestRing();
                if (ring != null) {
                    act(ring);
                }
                start();
            });
        }

        private void act(Ring ring) {
            RingChange recoveryChange = loss == Loss.MACHINES ? recoveryChange(ring) : null;
            if (recoveryChange != null) {
                requestChange(recoveryChange);
            } else if (!isWorkloadDone && hasStaleLeave && allReceiveRingUpdates() && ring.transition() == null) {
                List<Member> members = ring.members();
                if (members.size() > REPLICAS) {
                    leaveWithStaleRing(pick(operatorRandom, members).id());
                } else {
                    startSpare(null);
                }
            } else if (!isWorkloadDone && !(hasStaleLeave && hasBlockedMember(ring))) {
                change(ring);
            }
        }

        /**
         * Returns the removal that a permanently lost node requires, or null. The cluster must abandon a change that
         * waits for such a node by itself.
         */
        private @Nullable RingChange recoveryChange(Ring ring) {
            if (ring.transition() != null) {
                return null;
            }
            for (Member member : ring.members()) {
                // A replacement node does not retry after an operator has aborted its join.
                if (world.isLost(member.id()) && (isWorkloadDone || !isBeingReplaced(member.id()))) {
                    return new Remove(member.id());
                }
            }
            return null;
        }

        private boolean isBeingReplaced(NodeId dead) {
            return replacements.entrySet().stream()
                    .anyMatch(entry -> entry.getValue().equals(dead) && !world.isLost(entry.getKey()));
        }

        private void requestChange(RingChange change) {
            NodeId node = pick(operatorRandom, world.nodes());
            world.count("asked to " + change.getClass().getSimpleName());
            environment.network().send(node, new RingMessage.Change(++lastId, change));
        }

        private void changeReplicas(Ring ring) {
            String cache = switch (operatorRandom.nextInt(5)) {
                case 0, 1 -> ClusterScenario.CACHE.name();
                case 2 -> ClusterScenario.SMALL.name();
                default -> null;
            };
            int maxReplicas = cache == null ? REPLICAS + 2 : ring.replicas();
            requestChange(new RingChange.SetReplicas(cache, operatorRandom.nextInt(minReplicas, maxReplicas + 1)));
        }

        private void change(Ring ring) {
            if (settings.changesReplicas() && operatorRandom.nextInt(8) > 0) {
                changeReplicas(ring);
                return;
            }
            List<Member> members = ring.members();
            Member target = pick(operatorRandom, members);
            long regionSize = members.stream()
                    .filter(member -> member.region().equals(target.region()))
                    .count();
            boolean anyLost = members.stream().anyMatch(member -> world.isLost(member.id()));
            int action = operatorRandom.nextInt(loss.needsRebuild() ? 4 : 8);
            if (loss == Loss.WIPES && action >= 4) {
                wipe(Objects.requireNonNull(world.newestRingEver()));
                return;
            }
            switch (action) {
                case 0, 1 -> startSpare(null);
                case 2 -> {
                    if (regionSize > (hasTwoRegions || loss.needsRebuild() ? REPLICAS : 1)) {
                        requestChange(new Leave(target.id()));
                    }
                }
                case 3 ->
                    requestChange(new Move(
                            target.id(), "zone-" + operatorRandom.nextInt(zones), 1 + operatorRandom.nextInt(3)));
                case 4 -> {
                    // Ring consensus needs at least three voters to survive the loss of one.
                    if (ring.transition() == null && !anyLost && regionSize >= 3 && minReplicas > 1) {
                        world.lose(target.id());
                        // The next spare may be in the other region, where it cannot replace the node.
                        if (operatorRandom.nextBoolean() && !hasTwoRegions) {
                            startSpare(target.id());
                        }
                    }
                }
                case 5 -> {
                    Transition transition = ring.transition();
                    if (transition != null && operatorRandom.nextBoolean()) {
                        requestChange(new Abort(transition.change().subject()));
                    }
                }
                case 6 -> {
                    Transition transition = ring.transition();
                    if (transition != null
                            && transition.change() instanceof RingChange.Join join
                            && !anyLost
                            && !members.contains(join.member())) {
                        world.lose(join.subject());
                    }
                }
                default -> {}
            }
        }

        /** Restarts a node with an empty disk and a new ID. Until it has recovered, only that node is wiped again. */
        private void wipe(Ring ring) {
            Transition transition = ring.transition();
            if (spares.isEmpty()
                    || ring.members().size() < REPLICAS
                    || (transition != null && transition.members().size() < REPLICAS)) {
                return;
            }
            List<Member> lost = ring.participants().stream()
                    .filter(node -> world.isLost(node.id()))
                    .toList();
            List<Member> candidates = ring.participants().stream()
                    .filter(node -> !lost.contains(node)
                            && lost.stream().allMatch(other -> other.name().equals(node.name())))
                    .toList();
            if (candidates.isEmpty()) {
                return;
            }
            Member old = pick(operatorRandom, candidates);
            world.count(
                    transition == null ? "wipes" : lost.isEmpty() ? "wipes during a change" : "wipes of a replacement");
            world.lose(old.id());
            NodeId id = spares.getFirst();
            machines.put(
                    id, new Member(id, old.name(), old.host(), old.port(), old.region(), old.zone(), old.weight()));
            startSpare(null);
        }

        /**
         * Makes a node leave, and keeps it on the old ring until some time after it has left. The node is also cut off
         * from most peers, which mark it dead and miss the writes that it coordinates.
         */
        private void leaveWithStaleRing(NodeId node) {
            world.count("asked to leave with a stale ring");
            requestChange(new Leave(node));
            Set<NodeId> unreachable = new LinkedHashSet<>(world.nodes());
            unreachable.removeIf(other -> other.equals(node) || operatorRandom.nextInt(3) == 0);
            List<Runnable> undoActions = List.of(
                    world.blockRingUpdates(node),
                    world.cut(Set.of(node), unreachable),
                    world.cut(unreachable, Set.of(node)));
            long moreMillis = operatorRandom.nextLong(3_000, 15_000);
            world.after(MAX_STALE_RING_TIME, () -> undoActions.forEach(Runnable::run));
            healAfterLeave(node, undoActions, moreMillis);
        }

        private boolean allReceiveRingUpdates() {
            return world.nodes().stream().noneMatch(world::areRingUpdatesBlocked);
        }

        private boolean hasBlockedMember(Ring ring) {
            return ring.members().stream().anyMatch(member -> world.areRingUpdatesBlocked(member.id()));
        }

        private void healAfterLeave(NodeId node, List<Runnable> undoActions, long moreMillis) {
            world.after(POLL_INTERVAL, () -> {
                Ring ring = world.newestRing();
                if (ring != null && ring.member(node) == null) {
                    world.count(
                            isWorkloadDone ? "left with a stale ring after the workload" : "left with a stale ring");
                    world.after(Duration.ofMillis(moreMillis), () -> undoActions.forEach(Runnable::run));
                } else if (world.areRingUpdatesBlocked(node)) {
                    if (ring != null && ring.transition() == null && !isWorkloadDone) {
                        requestChange(new Leave(node));
                    }
                    healAfterLeave(node, undoActions, moreMillis);
                }
            });
        }

        private void startSpare(@Nullable NodeId dead) {
            if (!spares.isEmpty()) {
                NodeId spare = spares.removeFirst();
                if (dead != null) {
                    replacements.put(spare, dead);
                }
                world.count(dead == null ? "asked to join" : "asked to replace");
                faults.addNode(spare);
                world.start(spare);
            }
        }
    }
}

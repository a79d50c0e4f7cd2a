package io.murmur.scenarios;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.SimulationResult;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Simulates two clusters with the same name, and a process started from a copy of one node's data directory.
 *
 * <p>While nodes crash, stall, restart and move and rings change, a node of one cluster takes the address of a dead
 * node of the other, and the copy restarts repeatedly. No ring may ever contain a node of the other cluster or the
 * copy's address. In the end, each ring must list its nodes at their current addresses.
 */
final class IdentityScenario {

    private static final Duration FOUNDING_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration CONVERGENCE_TIMEOUT = Duration.ofMinutes(5);

    /** Limits downtime, because after a longer outage the cluster may mistake the original node for the copy. */
    private static final long MAX_DOWNTIME_MILLIS = 20_000;

    private static final String COPY = "k";

    /** The node ID and address that a machine currently uses. */
    private record Assignment(NodeId node, String address) {}

    private final long seed;
    private final Mutant mutant;
    private final World world;
    private final RandomGenerator random;
    private final Map<NodeId, Assignment> assignments = new LinkedHashMap<>();
    private final List<List<NodeId>> clusters = List.of(new ArrayList<>(), new ArrayList<>());
    private final NodeId copy = id(COPY);
    private @Nullable NodeId original;
    private int moves;

    private IdentityScenario(long seed, Mutant mutant, Transcript transcript) {
        this.seed = seed;
        this.mutant = mutant;
        this.world = new World(seed, WorldSettings.DEFAULT, this::start, transcript);
        this.random = world.newRandom();
        for (String name : List.of("a", "b", "c", "x", "y", "z")) {
            int cluster = name.compareTo(COPY) < 0 ? 0 : 1;
            clusters.get(cluster).add(id(name));
            assignments.put(id(name), new Assignment(id(name), name + ":7000"));
            world.addNode(id(name), name);
        }
        world.addSpare(copy, COPY);
    }

    private static NodeId id(String name) {
        return new NodeId((long) name.charAt(0) << 56, 1);
    }

    static SimulationResult run(long seed, Mutant mutant, Transcript transcript) {
        return new IdentityScenario(seed, mutant, transcript).run();
    }

    private int clusterOf(NodeId node) {
        return clusters.get(0).contains(node) ? 0 : 1;
    }

    private SimulatedProcess start(NodeEnvironment environment) throws IOException {
        Assignment assignment = Objects.requireNonNull(assignments.get(environment.id()));
        String host = assignment.address().substring(0, assignment.address().indexOf(':'));
        String name = String.valueOf((char) (assignment.node().high() >>> 56));
        int cluster = clusterOf(assignment.node());
        HandshakeProcess process = new HandshakeProcess(
                environment,
                new HandshakeProcess.Plan(
                        new Member(assignment.node(), name, host, 7000, "region", "zone", 1),
                        // The operator configures the current addresses of the cluster's nodes as seeds.
                        clusters.get(cluster).stream()
                                .map(node -> assignment(node).address())
                                .toList(),
                        this::machineAt,
                        ring -> check(cluster, ring)),
                mutant);
        process.requestFounding();
        return process;
    }

    private @Nullable NodeId machineAt(String address) {
        for (Map.Entry<NodeId, Assignment> assignment : assignments.entrySet()) {
            if (assignment.getValue().address().equals(address)) {
                return assignment.getKey();
            }
        }
        return null;
    }

    private void check(int cluster, Ring ring) {
        for (Member member : ring.participants()) {
            if (!clusters.get(cluster).contains(member.id())) {
                world.violation(new Violation("clusters stay apart", "a node uses " + ring + " with " + member));
            }
            if (member.address().startsWith(COPY)) {
                world.violation(new Violation("a copy never replaces the original node", "in " + ring));
            }
        }
    }

    private SimulationResult run() {
        world.startAll();
        if (!world.runUntil(this::hasConverged, FOUNDING_TIMEOUT)) {
            world.violation(new Violation("two clusters are founded", describeRings()));
        }
        int events = random.nextInt(4, 14);
        for (int event = 0; event < events && world.violations().isEmpty(); event++) {
            injectEvent();
            world.run(Duration.ofMillis(random.nextLong(10, 12_000)));
        }
        world.heal();
        if (world.violations().isEmpty() && !world.runUntil(this::hasConverged, CONVERGENCE_TIMEOUT)) {
            world.violation(new Violation("rings converge to the current node addresses", describeRings()));
        }
        return new SimulationResult(
                seed,
                events + " events, " + (original == null ? "no copy" : "a copy"),
                world.violations(),
                world.digest(),
                world.counts());
    }

    /** Returns whether the nodes of each cluster agree on a ring that lists them at their current addresses. */
    private boolean hasConverged() {
        for (List<NodeId> cluster : clusters) {
            Ring first = world.ringOf(cluster.getFirst());
            for (NodeId node : cluster) {
                Ring ring = world.ringOf(node);
                Member member = ring == null ? null : ring.member(node);
                if (ring == null
                        || !ring.equals(first)
                        || member == null
                        || !member.address().equals(assignment(node).address())) {
                    return false;
                }
            }
        }
        return true;
    }

    private Assignment assignment(NodeId machine) {
        return Objects.requireNonNull(assignments.get(machine));
    }

    private String describeRings() {
        StringBuilder text = new StringBuilder();
        for (List<NodeId> cluster : clusters) {
            for (NodeId node : cluster) {
                Ring ring = world.ringOf(node);
                text.append(assignment(node))
                        .append(": ")
                        .append(ring)
                        .append(ring == null ? "" : ring.members())
                        .append('\n');
            }
        }
        return text.toString();
    }

    private void injectEvent() {
        List<NodeId> cluster = clusters.get(random.nextInt(2));
        NodeId node = cluster.get(random.nextInt(cluster.size()));
        switch (random.nextInt(6)) {
            case 0 -> restart(node);
            case 1 -> world.stall(node, Duration.ofMillis(random.nextLong(MAX_DOWNTIME_MILLIS)));
            case 2 ->
                requestChange(node, new RingChange.Move(node, "zone-" + random.nextInt(9), 1 + random.nextInt(3)));
            case 3 -> {
                moves++;
                move(node, "m" + moves + ":7000");
            }
            case 4 -> copy();
            default -> takeTheAddressOfADeadNode();
        }
    }

    private void requestChange(NodeId node, RingChange change) {
        world.runInProcess(node, process -> ((HandshakeProcess) process).change(change));
    }

    private void restart(NodeId node) {
        world.kill(node);
        world.run(Duration.ofMillis(random.nextLong(MAX_DOWNTIME_MILLIS)));
        world.start(node);
    }

    /** Stops a node gracefully and restarts it at a new address with the same data directory. */
    private void move(NodeId node, String address) {
        world.runInProcess(node, process -> ((HandshakeProcess) process).close());
        world.run(Duration.ofMillis(100));
        world.kill(node);
        assignments.put(node, new Assignment(node, address));
        world.start(node);
    }

    /** Kills a node, gives its address to a node of the other cluster, and restarts it at a new address. */
    private void takeTheAddressOfADeadNode() {
        NodeId dead = clusters.get(0).get(random.nextInt(3));
        if (dead.equals(original)) {
            return;
        }
        String address = assignment(dead).address();
        world.kill(dead);
        moves++;
        assignments.put(dead, new Assignment(dead, "m" + moves + ":7000"));
        move(clusters.get(1).get(random.nextInt(3)), address);
        world.run(Duration.ofMillis(random.nextLong(MAX_DOWNTIME_MILLIS)));
        world.start(dead);
    }

    /**
     * Copies the identity and ring files of a running node and starts a process on them. The simulator restarts that
     * process whenever it exits.
     */
    private void copy() {
        NodeId node = clusters.get(0).get(random.nextInt(3));
        Ring ring = world.ringOf(node);
        Member member = ring == null ? null : ring.member(node);
        if (original != null
                || member == null
                || !member.address().equals(assignment(node).address())) {
            // If the node's new address is not in the ring yet, peers cannot distinguish the node from a copy.
            return;
        }
        original = node;
        try {
            for (String folder : List.of("identity", "ring")) {
                for (String name : world.disk(node).list(folder)) {
                    copy(world.disk(node), name, world.disk(copy));
                }
                world.disk(copy).syncFolder(folder);
            }
        } catch (IOException e) {
            throw new IllegalStateException("unexpected disk failure: this scenario injects none", e);
        }
        assignments.put(copy, new Assignment(node, COPY + ":7000"));
        world.run(Duration.ofMillis(random.nextLong(5_000)));
        world.start(copy);
    }

    private static void copy(Disk from, String name, Disk to) throws IOException {
        try (Disk.Source source = from.open(name);
                Disk.Appender target = to.create(name)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(source.size()));
            source.read(0, bytes);
            target.append(bytes.flip());
            target.sync();
        }
    }
}

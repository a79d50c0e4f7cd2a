package io.murmur.scenarios;

import io.murmur.cluster.Disk;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Outcome;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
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
 * One run of two clusters of the same name, and of a copy of a node's data folder. While nodes crash, stand still, restart and move and rings
 * change, a node of the one cluster comes to stand at the address of a dead node of the other, and the copy is started again and again. No
 * ring may ever name a node of the other cluster, nor the copy's address; in the end every node is in its place.
 */
final class IdentityScenario {

    private static final Duration FOUNDING = Duration.ofMinutes(2);
    private static final Duration TO_REST = Duration.ofMinutes(5);

    /** A node that is away for longer at another address than its copy may be taken for it. */
    private static final long MAX_AWAY_MILLIS = 20_000;

    private static final String COPY = "k";

    /** What a machine is now. */
    private record Place(NodeId node, String address) {}

    private final long seed;
    private final PlantedBug bug;
    private final World world;
    private final RandomGenerator random;
    private final Map<NodeId, Place> places = new LinkedHashMap<>();
    private final List<List<NodeId>> clusters = List.of(new ArrayList<>(), new ArrayList<>());
    private final NodeId copy = id(COPY);
    private @Nullable NodeId original;
    private int moves;

    private IdentityScenario(long seed, PlantedBug bug, Transcript transcript) {
        this.seed = seed;
        this.bug = bug;
        this.world = new World(seed, WorldSettings.DEFAULT, this::start, transcript);
        this.random = world.stream();
        for (String name : List.of("a", "b", "c", "x", "y", "z")) {
            int cluster = name.compareTo(COPY) < 0 ? 0 : 1;
            clusters.get(cluster).add(id(name));
            places.put(id(name), new Place(id(name), name + ":7000"));
            world.addNode(id(name), name);
        }
        world.addSpare(copy, COPY);
    }

    private static NodeId id(String name) {
        return new NodeId((long) name.charAt(0) << 56, 1);
    }

    static Outcome run(long seed, PlantedBug bug, Transcript transcript) {
        return new IdentityScenario(seed, bug, transcript).run();
    }

    private int clusterOf(NodeId node) {
        return clusters.get(0).contains(node) ? 0 : 1;
    }

    private SimulatedProcess start(NodeEnvironment environment) throws IOException {
        Place place = Objects.requireNonNull(places.get(environment.id()));
        String host = place.address().substring(0, place.address().indexOf(':'));
        String name = String.valueOf((char) (place.node().high() >>> 56));
        int cluster = clusterOf(place.node());
        return new GreetingProcess(
                environment,
                new GreetingProcess.Plan(
                        new Member(place.node(), name, host, 7000, "region", "zone", 1),
                        // Whoever starts a node names where the others are now.
                        clusters.get(cluster).stream()
                                .map(node -> place(node).address())
                                .toList(),
                        this::machineAt,
                        ring -> check(cluster, ring)),
                bug);
    }

    private @Nullable NodeId machineAt(String address) {
        for (Map.Entry<NodeId, Place> place : places.entrySet()) {
            if (place.getValue().address().equals(address)) {
                return place.getKey();
            }
        }
        return null;
    }

    private void check(int cluster, Ring ring) {
        for (Member member : ring.participants()) {
            if (!clusters.get(cluster).contains(member.id())) {
                world.violation(new Violation("clusters stay apart", "one goes by " + ring + " with " + member));
            }
            if (member.address().startsWith(COPY)) {
                world.violation(new Violation("a copy does not take the place of the original", "by " + ring));
            }
        }
    }

    private Outcome run() {
        world.startAll();
        if (!world.runUntil(this::isAtRest, FOUNDING)) {
            world.violation(new Violation("two clusters are founded", standing()));
        }
        int events = random.nextInt(4, 14);
        for (int event = 0; event < events && world.violations().isEmpty(); event++) {
            act();
            world.run(Duration.ofMillis(random.nextLong(10, 12_000)));
        }
        world.heal();
        if (world.violations().isEmpty() && !world.runUntil(this::isAtRest, TO_REST)) {
            world.violation(new Violation("in the end every node is in its place", standing()));
        }
        return new Outcome(
                seed,
                events + " events, " + (original == null ? "no copy" : "a copy"),
                world.violations(),
                world.digest(),
                world.counts());
    }

    /** Every node has the ring of its cluster, in which it is reached where it is, and has heard of no other cluster's. */
    private boolean isAtRest() {
        for (List<NodeId> cluster : clusters) {
            Ring first = world.ringOf(cluster.getFirst());
            for (NodeId node : cluster) {
                Ring ring = world.ringOf(node);
                Member member = ring == null ? null : ring.member(node);
                if (ring == null
                        || !ring.equals(first)
                        || member == null
                        || !member.address().equals(place(node).address())) {
                    return false;
                }
            }
        }
        return true;
    }

    private Place place(NodeId machine) {
        return Objects.requireNonNull(places.get(machine));
    }

    private String standing() {
        StringBuilder text = new StringBuilder();
        for (List<NodeId> cluster : clusters) {
            for (NodeId node : cluster) {
                Ring ring = world.ringOf(node);
                text.append(place(node))
                        .append(": ")
                        .append(ring)
                        .append(ring == null ? "" : ring.members())
                        .append('\n');
            }
        }
        return text.toString();
    }

    private void act() {
        List<NodeId> cluster = clusters.get(random.nextInt(2));
        NodeId node = cluster.get(random.nextInt(cluster.size()));
        switch (random.nextInt(6)) {
            case 0 -> restart(node);
            case 1 -> world.stall(node, Duration.ofMillis(random.nextLong(MAX_AWAY_MILLIS)));
            case 2 -> ask(node, new RingChange.Move(node, "zone-" + random.nextInt(9), 1 + random.nextInt(3)));
            case 3 -> {
                moves++;
                move(node, "m" + moves + ":7000");
            }
            case 4 -> copy();
            default -> takeTheAddressOfADeadNode();
        }
    }

    private void ask(NodeId node, RingChange change) {
        world.look(node, process -> ((GreetingProcess) process).change(change));
    }

    private void restart(NodeId node) {
        world.kill(node);
        world.run(Duration.ofMillis(random.nextLong(MAX_AWAY_MILLIS)));
        world.start(node);
    }

    /** In order, with its folder. */
    private void move(NodeId node, String address) {
        world.look(node, process -> ((GreetingProcess) process).close());
        world.run(Duration.ofMillis(100));
        world.kill(node);
        places.put(node, new Place(node, address));
        world.start(node);
    }

    /** A node of the other cluster moves to the address of one that is down; that one returns elsewhere. */
    private void takeTheAddressOfADeadNode() {
        NodeId dead = clusters.get(0).get(random.nextInt(3));
        if (dead.equals(original)) {
            return;
        }
        String address = place(dead).address();
        world.kill(dead);
        moves++;
        places.put(dead, new Place(dead, "m" + moves + ":7000"));
        move(clusters.get(1).get(random.nextInt(3)), address);
        world.run(Duration.ofMillis(random.nextLong(MAX_AWAY_MILLIS)));
        world.start(dead);
    }

    /** Copies a node's disk as it is while the node runs, and starts a process on it; the world starts it again whenever it ends. */
    private void copy() {
        NodeId node = clusters.get(0).get(random.nextInt(3));
        Ring ring = world.ringOf(node);
        Member member = ring == null ? null : ring.member(node);
        if (original != null
                || member == null
                || !member.address().equals(place(node).address())) {
            // Of a node that crashed, moved and is in doubt itself, a copy cannot be told.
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
            throw new IllegalStateException("no disk fails here", e);
        }
        places.put(copy, new Place(node, COPY + ":7000"));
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

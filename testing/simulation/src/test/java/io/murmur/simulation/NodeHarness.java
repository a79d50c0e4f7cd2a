package io.murmur.simulation;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** A simulation of three idle nodes, a, b and c, which tests drive through their environments. */
final class NodeHarness {

    static final NodeId A = Topology.idOf("a", 1);
    static final NodeId B = Topology.idOf("b", 2);
    static final NodeId C = Topology.idOf("c", 3);

    record Arrival(NodeId at, NodeId from, Message message) {}

    final List<Arrival> arrivals = new ArrayList<>();
    final List<String> lines = new ArrayList<>();
    final World world;
    private final Map<NodeId, NodeEnvironment> environment = new LinkedHashMap<>();

    NodeHarness(long seed) {
        this(seed, environment -> (from, message) -> {});
    }

    /** @param process creates the process that receives each message after its arrival is recorded */
    NodeHarness(long seed, ProcessFactory process) {
        world = new World(
                seed,
                WorldSettings.DEFAULT,
                nodeEnvironment -> {
                    environment.put(nodeEnvironment.id(), nodeEnvironment);
                    SimulatedProcess delegate = process.start(nodeEnvironment);
                    return (from, message) -> {
                        arrivals.add(new Arrival(nodeEnvironment.id(), from, message));
                        delegate.receive(from, message);
                    };
                },
                Transcript.to(lines::add));
        List<Member> members = new ArrayList<>();
        for (NodeId id : List.of(A, B, C)) {
            String name = String.valueOf((char) (id.high() >>> 56));
            world.addNode(id, name);
            members.add(new Member(id, name, name, 1, "region", "zone-" + name, 1));
        }
        world.publish(RingPlanner.first(4, 3, members));
        world.startAll();
    }

    NodeEnvironment environment(NodeId id) {
        return Objects.requireNonNull(environment.get(id));
    }

    void await(BooleanSupplier condition) {
        if (!world.runUntil(condition, Duration.ofSeconds(10))) {
            throw new AssertionError("not within 10 simulated seconds");
        }
    }

    long arrivalsAt(NodeId id) {
        return arrivals.stream().filter(arrival -> arrival.at().equals(id)).count();
    }
}

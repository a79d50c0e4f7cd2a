package io.murmur.simulation;

import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * One run in which one node is cut off from the others again and again, both ways or one way, for moments or for as long as it takes to be
 * found dead. Each time, a second after the cut has ended, every node must do a write and a read at a majority: who has come and gone a lot is
 * needed as much as any other.
 *
 * <p>What connections do, the network of a {@link World} does not have; so the processes are told when they would have been made anew.
 */
public final class CutsScenario {

    private static final int REPLICAS = 3;
    private static final int PARTITIONS = 4;
    private static final Duration FOUNDING = Duration.ofMinutes(2);
    private static final Duration TO_KNOW_ONE_ANOTHER = Duration.ofSeconds(20);
    private static final Duration TO_SERVE_AGAIN = Duration.ofSeconds(1);
    private static final int LONGEST_CUT_MILLIS = 20_000;
    private static final int LONGEST_QUIET_MILLIS = 8_000;

    /** A node tries to connect twice a second. */
    private static final int LONGEST_TO_CONNECT_MILLIS = 600;

    private static final List<Key> KEYS = IntStream.range(0, 40)
            .mapToObj(number -> Key.of(ClusterScenario.CACHE.name(), "key-" + number))
            .toList();

    private final long seed;
    private final World world;
    private final RandomGenerator random;
    private final Map<NodeId, Member> members = new LinkedHashMap<>();
    private final Map<Long, Message> answers = new LinkedHashMap<>();
    private final ClientEnvironment client;
    private long lastId;

    private CutsScenario(long seed, ChangeScenario.ClusterFactory factory, Transcript transcript) {
        this.seed = seed;
        this.world = new World(
                seed,
                WorldSettings.DEFAULT,
                environment -> factory.start(environment, plan(environment.id())),
                transcript);
        this.random = world.stream();
        int nodes = random.nextInt(REPLICAS, 6);
        for (int i = 0; i < nodes; i++) {
            String name = String.valueOf((char) ('a' + i));
            NodeId id = Topology.idOf(name, i + 1);
            members.put(id, new Member(id, name, name, 7000, "region", "zone-" + i, 1));
            world.addNode(id, name);
        }
        this.client =
                world.addClient(Topology.idOf("~", 1), "client", (from, message) -> answers.put(message.id(), message));
    }

    private ChangeScenario.Plan plan(NodeId id) {
        return new ChangeScenario.Plan(
                Objects.requireNonNull(members.get(id)),
                List.copyOf(members.keySet()),
                members.size(),
                PARTITIONS,
                REPLICAS,
                null);
    }

    /**
     * Runs a seed once.
     *
     * @param isFollowed whether a {@link Follower} must be told of all changes as well
     */
    public static Outcome run(
            long seed, boolean isFollowed, ChangeScenario.ClusterFactory factory, Transcript transcript) {
        return new CutsScenario(seed, factory, transcript).run(isFollowed);
    }

    private Outcome run(boolean isFollowed) {
        int cuts = random.nextInt(2, 7);
        String scenario = members.size() + " nodes, one of which is cut off " + cuts + " times";
        world.note("world", "seed " + seed + ": " + scenario);
        world.conditions(NetworkConditions.CALM);
        world.startAll();
        if (world.runUntil(this::isFounded, FOUNDING)) {
            world.run(TO_KNOW_ONE_ANOTHER);
            List<NodeId> nodes = List.copyOf(members.keySet());
            NodeId node = nodes.get(random.nextInt(nodes.size()));
            List<Follower> followers = isFollowed ? Follower.startAll(world, nodes, KEYS) : List.of();
            for (int i = 0; i < cuts; i++) {
                cutOff(node);
                world.run(TO_SERVE_AGAIN);
                nodes.forEach(this::requireService);
                world.run(Duration.ofMillis(random.nextInt(LONGEST_QUIET_MILLIS)));
            }
            followers.forEach(follower -> follower.end().forEach(world::violation));
        } else {
            world.violation(new Violation("a cluster is founded", "no ring after " + FOUNDING));
        }
        return new Outcome(seed, scenario, world.violations(), world.digest(), world.counts());
    }

    private boolean isFounded() {
        Ring newest = world.newestRing();
        return newest != null && world.nodes().stream().allMatch(node -> newest.equals(world.ringOf(node)));
    }

    private void cutOff(NodeId node) {
        Set<NodeId> others = new LinkedHashSet<>(members.keySet());
        others.remove(node);
        int ways = random.nextInt(4);
        List<Runnable> ends = new ArrayList<>();
        if (ways != 0) {
            ends.add(world.cut(Set.of(node), others));
        }
        if (ways != 1) {
            ends.add(world.cut(others, Set.of(node)));
        }
        world.run(Duration.ofMillis(random.nextInt(LONGEST_CUT_MILLIS)));
        ends.forEach(Runnable::run);
        for (NodeId other : others) {
            connect(node, other);
            connect(other, node);
        }
    }

    private void connect(NodeId from, NodeId to) {
        world.after(
                Duration.ofMillis(random.nextInt(LONGEST_TO_CONNECT_MILLIS)),
                () -> world.look(from, process -> process.connected(to)));
    }

    private void requireService(NodeId node) {
        Key key = KEYS.get(random.nextInt(KEYS.size()));
        byte[] value = "value".getBytes(StandardCharsets.UTF_8);
        long deadline = client.clock().monotonicNanos() + ClusterScenario.CLIENT_PATIENCE.toNanos();
        long epoch = world.ringEpoch();
        require(
                node,
                new ClientRequest.Put(++lastId, epoch, deadline, key, value, ClientRequest.TTL_NONE, Level.QUORUM));
        require(node, new ClientRequest.Get(++lastId, epoch, deadline, key, Level.QUORUM));
    }

    private void require(NodeId node, ClientRequest request) {
        client.network().send(node, request);
        world.runUntil(() -> answers.containsKey(request.id()), ClusterScenario.CLIENT_PATIENCE);
        Message answer = answers.remove(request.id());
        if (!(answer instanceof ClientReply.One one) || one.result() instanceof ClientReply.Failed) {
            world.violation(new Violation(
                    "a second after a cut has ended every node serves",
                    world.names().of(node) + " answers " + answer));
        }
    }
}

package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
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
 * Isolates one node repeatedly, in one or both directions, either briefly or long enough for it to be marked dead. One
 * second after each cut ends, every node must complete a QUORUM write and read, however often it was isolated before.
 *
 * <p>The network of a {@link World} has no connections, so the scenario notifies the processes when they would have
 * reconnected.
 */
public final class CutsScenario {

    private static final int REPLICAS = 3;
    private static final int PARTITIONS = 4;
    private static final Duration FOUNDING_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration GOSSIP_WARMUP = Duration.ofSeconds(20);
    private static final Duration RECOVERY_TIME = Duration.ofSeconds(1);
    private static final int MAX_CUT_MILLIS = 20_000;
    private static final int MAX_QUIET_MILLIS = 8_000;

    /** The maximum delay before a simulated reconnection. A real node tries to reconnect twice a second. */
    private static final int MAX_RECONNECT_MILLIS = 600;

    private static final List<Key> KEYS = IntStream.range(0, 40)
            .mapToObj(number -> Key.of(ClusterScenario.CACHE.name(), "key-" + number))
            .toList();

    private final long seed;
    private final World world;
    private final RandomGenerator random;
    private final Map<NodeId, Member> members = new LinkedHashMap<>();
    private final Map<Long, Message> replies = new LinkedHashMap<>();
    private final ClientEnvironment client;
    private long lastId;

    private CutsScenario(long seed, ChangeScenario.ClusterFactory factory, Transcript transcript) {
        this.seed = seed;
        this.world = new World(
                seed,
                WorldSettings.DEFAULT,
                environment -> factory.start(environment, plan(environment.id())),
                transcript);
        this.random = world.newRandom();
        int nodes = random.nextInt(REPLICAS, 6);
        for (int i = 0; i < nodes; i++) {
            String name = String.valueOf((char) ('a' + i));
            NodeId id = Topology.idOf(name, i + 1);
            members.put(id, new Member(id, name, name, 7000, "region", "zone-" + i, 1));
            world.addNode(id, name);
        }
        this.client =
                world.addClient(Topology.idOf("~", 1), "client", (from, message) -> replies.put(message.id(), message));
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
     * Runs one seed.
     *
     * @param hasConsumers whether to add a {@link SimulatedFeedConsumer}, which must receive every change
     */
    public static SimulationResult run(
            long seed, boolean hasConsumers, ChangeScenario.ClusterFactory factory, Transcript transcript) {
        return new CutsScenario(seed, factory, transcript).run(hasConsumers);
    }

    private SimulationResult run(boolean hasConsumers) {
        int cuts = random.nextInt(2, 7);
        String scenario = members.size() + " nodes, one of which is cut off " + cuts + " times";
        world.log("world", "seed " + seed + ": " + scenario);
        world.conditions(NetworkConditions.HEALTHY);
        world.startAll();
        if (world.runUntil(this::isFounded, FOUNDING_TIMEOUT)) {
            world.run(GOSSIP_WARMUP);
            List<NodeId> nodes = List.copyOf(members.keySet());
            NodeId node = pick(random, nodes);
            List<SimulatedFeedConsumer> consumers =
                    hasConsumers ? SimulatedFeedConsumer.startAll(world, nodes, KEYS) : List.of();
            for (int i = 0; i < cuts; i++) {
                cutOff(node);
                world.run(RECOVERY_TIME);
                nodes.forEach(this::requireService);
                world.run(Duration.ofMillis(random.nextInt(MAX_QUIET_MILLIS)));
            }
            consumers.forEach(consumer ->
                    consumer.finishAndCheck(FeedOrderCheck.WITHOUT_PURGES).forEach(world::violation));
        } else {
            world.violation(new Violation("a cluster is founded", "no ring after " + FOUNDING_TIMEOUT));
        }
        return new SimulationResult(seed, scenario, world.violations(), world.digest(), world.counts());
    }

    private boolean isFounded() {
        Ring newest = world.newestRing();
        return newest != null && world.nodes().stream().allMatch(node -> newest.equals(world.ringOf(node)));
    }

    private void cutOff(NodeId node) {
        Set<NodeId> others = new LinkedHashSet<>(members.keySet());
        others.remove(node);
        int directions = random.nextInt(4);
        List<Runnable> undoActions = new ArrayList<>();
        if (directions != 0) {
            undoActions.add(world.cut(Set.of(node), others));
        }
        if (directions != 1) {
            undoActions.add(world.cut(others, Set.of(node)));
        }
        world.run(Duration.ofMillis(random.nextInt(MAX_CUT_MILLIS)));
        undoActions.forEach(Runnable::run);
        for (NodeId other : others) {
            connect(node, other);
            connect(other, node);
        }
    }

    private void connect(NodeId from, NodeId to) {
        world.after(
                Duration.ofMillis(random.nextInt(MAX_RECONNECT_MILLIS)),
                () -> world.runInProcess(from, process -> process.connected(to)));
    }

    private void requireService(NodeId node) {
        Key key = pick(random, KEYS);
        byte[] value = "value".getBytes(StandardCharsets.UTF_8);
        long deadline = client.clock().monotonicNanos() + ClusterScenario.CLIENT_TIMEOUT.toNanos();
        long epoch = world.ringEpoch();
        require(
                node,
                new ClientRequest.Put(
                        ++lastId,
                        epoch,
                        deadline,
                        key,
                        TypedValue.string(value),
                        ClientRequest.TTL_NONE,
                        Consistency.QUORUM));
        require(node, new ClientRequest.Get(++lastId, epoch, deadline, key, Consistency.QUORUM));
    }

    private void require(NodeId node, ClientRequest request) {
        client.network().send(node, request);
        world.runUntil(() -> replies.containsKey(request.id()), ClusterScenario.CLIENT_TIMEOUT);
        Message reply = replies.remove(request.id());
        if (!(reply instanceof ClientReply.One one) || one.result() instanceof ClientReply.Failed) {
            world.violation(new Violation(
                    "every node serves requests one second after a cut ends",
                    world.formatter().of(node) + " replied " + reply));
        }
    }
}

package io.murmur.simulation;

import static io.murmur.simulation.Choices.pick;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.Operation.Delete;
import io.murmur.simulation.Operation.Put;
import io.murmur.simulation.Operation.Result;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that a replica catches up after downtime without read repair (invariant 4).
 *
 * <p>One node is down while clients only write. In about half of the runs, the other nodes then lose power after
 * storing their hints. The node returns, possibly over a lossy network, and all replicas must converge without client
 * traffic. Disabling either hinted handoff or anti-entropy in the processes tests the other in isolation.
 */
public final class HealingScenario {

    private static final Duration CONVERGENCE_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration RUN_TIMEOUT = Duration.ofMinutes(10);

    /** Long enough for all writes to complete and for their hints to reach the disk. */
    private static final Duration HINT_SYNC_WAIT = Duration.ofSeconds(4);

    private static final List<Key> KEYS = IntStream.range(0, 40)
            .mapToObj(number -> Key.of(ClusterScenario.CACHE.name(), "key-" + number))
            .toList();

    private final long seed;
    private final World world;
    private final RandomGenerator random;
    private final Topology topology;
    private final double loss;
    private final ClientLibrary.Factory javaClient;

    private HealingScenario(
            long seed, ClientLibrary.Factory javaClient, ProcessFactory factory, Transcript transcript) {
        this.seed = seed;
        this.javaClient = javaClient;
        this.world = new World(seed, WorldSettings.DEFAULT, factory, transcript);
        this.random = world.newRandom();
        this.topology = Topology.draw(random);
        this.loss = random.nextBoolean() ? 0 : random.nextDouble(0.3);
        for (Member member : topology.members()) {
            world.addNode(member.id(), member.name());
        }
        world.publish(topology.ring());
    }

    /**
     * Runs one seed.
     *
     * @param hasConsumers whether to add a {@link SimulatedFeedConsumer}, which must receive every change. Its reads
     *     also repair replicas
     */
    public static SimulationResult run(
            long seed,
            boolean hasConsumers,
            ClientLibrary.Factory javaClient,
            ProcessFactory factory,
            Transcript transcript) {
        return new HealingScenario(seed, javaClient, factory, transcript).run(hasConsumers);
    }

    private SimulationResult run(boolean hasConsumers) {
        List<NodeId> nodes = topology.ids();
        NodeId downNode = pick(random, nodes);
        List<NodeId> others =
                nodes.stream().filter(node -> !node.equals(downNode)).toList();
        String scenario =
                topology + "; one node down; " + Math.round(loss * 100) + "% of messages lost when it returns";
        world.log("world", "seed " + seed + ": " + scenario);
        world.startAll();
        world.run(Duration.ofSeconds(1));
        List<SimulatedFeedConsumer> consumers =
                hasConsumers ? SimulatedFeedConsumer.startAll(world, nodes, KEYS) : List.of();
        write(nodes, "before");
        if (random.nextBoolean()) {
            world.kill(downNode);
        } else {
            world.crash(downNode);
        }
        world.run(Duration.ofSeconds(random.nextInt(3)));
        write(others, "meanwhile");
        world.run(HINT_SYNC_WAIT);
        if (random.nextBoolean()) {
            others.forEach(world::crash);
            world.run(Duration.ofMillis(random.nextInt(3_000)));
            others.forEach(world::start);
        }
        world.conditions(NetworkConditions.HEALTHY.withLoss(loss));
        world.start(downNode);
        world.run(Duration.ofSeconds(20));
        world.heal();
        new ConvergenceCheck(world, topology::ring).await(CONVERGENCE_TIMEOUT);
        consumers.forEach(consumer ->
                consumer.finishAndCheck(FeedOrderCheck.WITHOUT_PURGES).forEach(world::violation));
        return new SimulationResult(seed, scenario, world.violations(), world.digest(), world.counts());
    }

    private void write(List<NodeId> coordinators, String name) {
        SimulatedClient client = new SimulatedClient(
                world,
                Topology.idOf("~", name.length()),
                name,
                new History(),
                new Writes(coordinators, name, 20 + random.nextInt(80)),
                javaClient);
        client.start();
        if (!world.runUntil(client::isDone, RUN_TIMEOUT)) {
            world.violation(new Violation("the run terminates", "the writes did not finish"));
        }
    }

    private final class Writes implements ClientScript<SimulatedCall, List<Result>> {
        private final List<NodeId> coordinators;
        private final String name;
        private int remaining;

        Writes(List<NodeId> coordinators, String name, int remaining) {
            this.coordinators = coordinators;
            this.name = name;
            this.remaining = remaining;
        }

        @Override
        public @Nullable SimulatedCall next() {
            if (remaining-- == 0) {
                return null;
            }
            NodeId coordinator = pick(random, coordinators);
            Key key = pick(random, KEYS);
            return SimulatedCall.of(
                    coordinator,
                    random.nextInt(4) == 0 ? Consistency.ONE : Consistency.QUORUM,
                    key,
                    random.nextInt(4) == 0
                            ? new Delete()
                            : new Put(
                                    name + "." + remaining + (remaining % 4 == 0 ? PaddedText.LARGE_SUFFIX : ""),
                                    ClientRequest.TTL_NONE));
        }

        @Override
        public long pauseNanos() {
            return random.nextLong(20_000_000);
        }

        @Override
        public void onComplete(SimulatedCall call, List<Result> results) {}
    }
}

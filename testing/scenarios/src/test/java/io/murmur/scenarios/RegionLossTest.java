package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.RingMessage;
import io.murmur.peer.TransactionMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies the recovery from the loss of the region west, which has three of the five voters
 * (docs/design/membership.md#recovery).
 */
class RegionLossTest {

    private static final NodeId W1 = new NodeId(1, 1);
    private static final NodeId W2 = new NodeId(2, 2);
    private static final NodeId W3 = new NodeId(3, 3);
    private static final NodeId W4 = new NodeId(4, 4);
    private static final NodeId E1 = new NodeId(5, 5);
    private static final NodeId E2 = new NodeId(6, 6);
    private static final NodeId E3 = new NodeId(7, 7);
    private static final NodeId E4 = new NodeId(8, 8);
    private static final List<NodeId> WEST = List.of(W1, W2, W3);
    private static final List<NodeId> EAST = List.of(E1, E2, E3);
    private static final List<NodeId> FOUNDERS = List.of(W1, W2, W3, E1, E2, E3);

    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "key");
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration SETTLING = Duration.ofSeconds(15);
    private static final String OK = "ok";

    @Test
    void dryRunChangesNothingAndRecoveryIsIdempotent() {
        Cluster cluster = new Cluster(Mutant.NONE);
        assertThat(cluster.recover(E1, WEST)).contains("has not declared 'w1', 'w2', 'w3' dead");
        cluster.cutRegions();

        assertThat(cluster.await(cluster.request(E1, WEST, false))).isEqualTo(OK);
        cluster.run(SETTLING);
        assertThat(cluster.ring(E1).epoch()).isEqualTo(1);

        assertThat(cluster.recover(E1, WEST)).isEqualTo(OK);
        cluster.awaitMembers(EAST);
        Ring recovered = cluster.ring(E2);
        assertThat(cluster.recover(E2, WEST)).isEqualTo(OK);
        assertThat(cluster.ring(E2)).isEqualTo(recovered);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "RECOVER_WITHOUT_ALL_SURVIVORS"})
    void needsEverySurvivor(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.cutRegions();
        cluster.world.kill(E3);

        assertThat(cluster.recover(E1, WEST)).contains(mutant == Mutant.NONE ? "'e3' did not respond" : OK);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_CATCH_UP"})
    void quorumWriteOnOneSurvivorIsNotLost(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.isDropped = (to, message) -> !WEST.contains(to) && !to.equals(E1) && message instanceof Message.Request;
        cluster.put(W1, "acknowledged", Consistency.QUORUM);

        cluster.recoverFromLossOfWest();
        cluster.world.kill(E1);

        assertThat(cluster.get(E2, Consistency.QUORUM)).isEqualTo(mutant == Mutant.NONE ? "acknowledged" : null);
    }

    /** If all survivors vote, the commit is implicit. Otherwise the record has it. No survivor gets the outcome. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transactionWithOpenVotesIsNotLost(boolean doAllVote) {
        Cluster cluster = new Cluster(Mutant.NONE);
        List<NodeId> voters = doAllVote ? EAST : List.of(E1);
        cluster.isDropped = (to, message) -> EAST.contains(to)
                && (message instanceof TransactionMessage.Resolve
                        || (!voters.contains(to) && message instanceof Message.Request));
        assertThat(cluster.transact(W1, "acknowledged", () -> {})).isInstanceOf(CasOutcome.Done.class);

        cluster.recoverFromLossOfWest();
        cluster.world.kill(E1);

        assertThat(cluster.get(E2, Consistency.QUORUM)).isEqualTo("acknowledged");
    }

    /** A backup pauses west, which votes no and delays the next attempt. East votes yes, and gets no outcome. */
    @Test
    void transactionThatOnlyTheLostRegionHasRefusedHasNoEffect() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.isDropped = (to, message) ->
                message instanceof TransactionMessage.Resolve || message instanceof TransactionMessage.Query;
        CasOutcome<Boolean> outcome = cluster.transact(E1, "failed", () -> WEST.forEach(cluster::pauseForBackup));
        assertThat(((CasOutcome.Failed<Boolean>) outcome).failure().effect()).isEqualTo(Failure.Effect.NONE);

        cluster.recoverFromLossOfWest();

        assertThat(cluster.get(E2, Consistency.QUORUM)).isNull();
    }

    /** West keeps running: it decides newer rings, starts to add a node, and collects hints for east. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_THE_FENCE"})
    void returningNodesStopWithoutDeliveringWrites(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.cutRegions();
        IntStream.range(0, 8).forEach(number -> cluster.createCache(W1, "west-" + number));
        cluster.startJoin(W4);
        assertThat(cluster.recover(E1, WEST)).isEqualTo(OK);
        cluster.awaitMembers(EAST);
        Ring recovered = cluster.ring(E1);
        cluster.put(E1, "east", Consistency.ALL);
        cluster.put(W1, "west", Consistency.LOCAL_QUORUM);
        cluster.put(W4, "west", Consistency.LOCAL_QUORUM);

        cluster.world.heal();
        cluster.run(SETTLING);

        assertThat(cluster.get(E1, Consistency.ALL)).isEqualTo(mutant == Mutant.NONE ? "east" : "west");
        if (mutant == Mutant.NONE) {
            assertThat(cluster.fenced).containsExactlyInAnyOrder(W1, W2, W3, W4);
            assertThat(EAST).map(cluster::ring).containsOnly(recovered);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_FENCED_NODES"})
    void survivorsIgnoreRequestsOfFencedNodes(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.cutRegions();
        assertThat(cluster.recover(E1, WEST)).isEqualTo(OK);
        cluster.awaitMembers(EAST);

        cluster.world.runInProcess(
                E1, process -> process.receive(W1, new RingMessage.Change(1, new RingChange.Remove(E3))));
        cluster.run(Duration.ofMinutes(1));

        assertThat(cluster.ring(E1).members()).hasSize(mutant == Mutant.NONE ? 3 : 2);
    }

    /** An operator recovers both sides of a cut. West's ring is newer, and reaches east through a node that east does not know. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "ACCEPT_RING_WITHOUT_FENCES"})
    void rivalRecoveryDoesNotStopSurvivors(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.cutRegions();
        cluster.createCache(W1, "west");
        assertThat(cluster.recover(E1, WEST)).isEqualTo(OK);
        assertThat(cluster.recover(W1, EAST)).isEqualTo(OK);
        cluster.awaitMembers(EAST);
        cluster.awaitMembers(WEST);
        cluster.startJoin(W4);

        cluster.world.heal();
        Ring rival = cluster.ring(W4);
        cluster.world.runInProcess(E1, process -> process.receive(W4, new RingMessage.Decided(1, rival)));
        cluster.run(SETTLING);

        assertThat(cluster.fenced.isEmpty()).isEqualTo(mutant == Mutant.NONE);
    }

    /** All survivors vote and lose power before any knows the result. Then west returns with a newer ring. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORGET_RECOVERY_VOTE", "ADOPT_RING_OF_LOST_NODES"})
    void unanimousVoteIsFinal(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.cutRegions();
        cluster.createCache(W1, "west");
        cluster.isDropped = (to, message) -> message instanceof RingMessage.RecoverReply reply && reply.hasVoted();
        assertThat(cluster.recover(E1, WEST)).startsWith("unknown");
        EAST.forEach(cluster.world::crash);
        cluster.world.heal();
        cluster.run(SETTLING);

        cluster.isDropped = (to, message) -> false;
        cluster.run(SETTLING);

        assertThat(cluster.ring(E1).isFenced(W1)).isEqualTo(mutant == Mutant.NONE);
    }

    @Test
    void incompleteVoteEndsWhenLostNodesReturn() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.voteWithout(E3);

        cluster.world.heal();
        cluster.createCache(W1, "west");

        cluster.await(
                () -> FOUNDERS.stream().allMatch(node -> cluster.ring(node).epoch() == 2));
        assertThat(cluster.fenced).isEmpty();
    }

    @Test
    void incompleteVoteCanBeExtendedToAnotherLostNode() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.voteWithout(E3);
        cluster.world.lose(E3);
        cluster.awaitDead(List.of(E1, E2), List.of(E3));

        assertThat(cluster.recover(E1, List.of(W1, W2, E3))).contains("has voted for an unfinished recovery");
        assertThat(cluster.recover(E1, List.of(W1, W2, W3, E3))).isEqualTo(OK);

        cluster.awaitMembers(List.of(E1, E2));
    }

    @Test
    void regionCanBeAddedAfterwards() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.put(E1, "value", Consistency.QUORUM);
        WEST.forEach(cluster.world::lose);
        cluster.awaitDead(EAST, WEST);
        assertThat(cluster.recover(E1, WEST)).isEqualTo(OK);

        cluster.world.start(W4);

        cluster.awaitMembers(List.of(W4, E1, E2, E3));
        assertThat(cluster.get(W4, Consistency.LOCAL_ONE)).isEqualTo("value");
    }

    @Test
    void recoversUnderRandomFaults() {
        LongStream.rangeClosed(1, 2).forEach(RegionLossTest::recoverUnderFaults);
    }

    @Test
    @Tag("random")
    void recoversUnderRandomFaultsWithManySeeds() {
        Seeds.runFor(Duration.ofSeconds(20), RegionLossTest::recoverUnderFaults);
    }

    /** Loses west during a ring change, and runs two recoveries in parallel under message loss and power failures. */
    private static void recoverUnderFaults(long seed) {
        Cluster cluster = new Cluster(seed, Mutant.NONE, SimulationProfile.LONG);
        World world = cluster.world;
        RandomGenerator random = world.newRandom();
        cluster.put(W1, "before", Consistency.QUORUM);
        if (seed % 2 == 0) {
            cluster.startJoin(E4);
        } else {
            world.runInProcess(
                    W1, process -> engine(process).change(new RingChange.Move(W3, "other", 9), (ring, error) -> {}));
        }
        cluster.run(Duration.ofMillis(random.nextInt(60)));
        cluster.cutRegions();
        cluster.put(W1, "west", Consistency.LOCAL_QUORUM);

        world.conditions(world.conditions().withLoss(0.1).withDuplication(0.1));
        cluster.request(E1, WEST, true);
        cluster.request(E2, WEST, true);
        for (int crash = 0; crash < 2; crash++) {
            cluster.run(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 10 : 1_000)));
            world.crash(EAST.get(random.nextInt(3)));
            world.startAll();
        }
        world.conditions(NetworkConditions.HEALTHY);
        cluster.run(ClusterView.DISCOVERY_TIMEOUT.plus(SETTLING));
        assertThat(cluster.recover(E3, WEST)).as("seed %d", seed).isEqualTo(OK);
        world.heal();

        cluster.await(() -> cluster.fenced.containsAll(WEST) && cluster.ring(E3).transition() == null);
        cluster.run(SETTLING);
        assertThat(cluster.fenced).as("seed %d", seed).hasSameElementsAs(WEST);
        assertThat(EAST).as("seed %d", seed).map(cluster::ring).containsOnly(cluster.ring(E3));
        assertThat(cluster.get(E1, Consistency.ALL)).as("seed %d", seed).isEqualTo("before");
    }

    private static Engine engine(SimulatedProcess process) {
        return ((MurmurProcess) process).engine();
    }

    private static final class Cluster {
        private final long seed;
        private final World world;
        private final ClientEnvironment client;
        private final Queue<Message> replies = new ArrayDeque<>();
        private final Map<NodeId, Engine> engines = new HashMap<>();

        /** The nodes that have stopped and refuse to start again. */
        private final Set<NodeId> fenced = new TreeSet<>();

        private BiPredicate<NodeId, Message> isDropped = (to, message) -> false;
        private long lastId;

        Cluster(Mutant mutant) {
            this(1, mutant, SimulationProfile.HINTS_ALONE);
        }

        Cluster(long seed, Mutant mutant, SimulationProfile profile) {
            this.seed = seed;
            world = new World(seed, WorldSettings.DEFAULT, node -> start(node, mutant, profile), Transcript.NONE);
            FOUNDERS.forEach(node -> world.addNode(node, member(node).name()));
            List.of(W4, E4).forEach(node -> world.addSpare(node, member(node).name()));
            client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));
            world.startAll();
            awaitMembers(FOUNDERS);
            run(Duration.ofSeconds(5));
            assertThat(ring(E1).voters()).containsExactly(W1, W2, W3, E1, E2);
        }

        private static Member member(NodeId node) {
            boolean isWest = node.compareTo(E1) < 0;
            String name = isWest ? "w" + node.low() : "e" + (node.low() - W4.low());
            return new Member(node, name, name, 7000, isWest ? "west" : "east", name, 1);
        }

        private MurmurProcess start(NodeEnvironment node, Mutant mutant, SimulationProfile profile) throws IOException {
            NodeEnvironment filtered = node.withNetwork((to, message) -> {
                if (!isDropped.test(to, message)) {
                    node.network().send(to, message);
                }
            });
            ChangeScenario.Plan plan = new ChangeScenario.Plan(member(node.id()), List.of(W1, E1), 6, 4, 3, null);
            try {
                MurmurProcess process =
                        new MurmurProcess(filtered, mutant, profile, plan, Map.of(KEY.cache(), ClusterScenario.CACHE));
                engines.put(node.id(), process.engine());
                return process;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("this node is fenced");
                fenced.add(node.id());
                throw e;
            }
        }

        Ring ring(NodeId node) {
            return Objects.requireNonNull(world.ringOf(node));
        }

        void cutRegions() {
            Set<NodeId> west = Set.of(W1, W2, W3, W4);
            Set<NodeId> east = Set.of(E1, E2, E3, E4);
            world.cut(west, east);
            world.cut(east, west);
            awaitDead(EAST, WEST);
            awaitDead(WEST, EAST);
        }

        /** Starts a recovery in which one survivor never receives the request for its vote. */
        void voteWithout(NodeId survivor) {
            cutRegions();
            isDropped = (to, message) ->
                    to.equals(survivor) && message instanceof RingMessage.Recover recover && recover.isConfirmed();
            assertThat(recover(E1, WEST)).startsWith("unknown");
            isDropped = (to, message) -> false;
            run(SETTLING);
            assertThat(ring(E1).epoch()).isEqualTo(1);
        }

        void startJoin(NodeId node) {
            world.start(node);
            await(() -> world.ringOf(node) != null && ring(node).member(node) != null);
        }

        void createCache(NodeId node, String name) {
            CacheChange change = new CacheChange.Create(ClusterScenario.CACHE.withName(name));
            world.runInProcess(node, process -> engine(process).change(change, (ring, error) -> {}));
            await(() -> ring(node).caches().containsKey(name));
        }

        /** Starts a recovery, whose result is {@link #OK} or an error message. */
        CompletableFuture<String> request(NodeId node, List<NodeId> lost, boolean isConfirmed) {
            CompletableFuture<String> result = new CompletableFuture<>();
            world.runInProcess(
                    node,
                    process -> engine(process)
                            .recover(
                                    new TreeSet<>(lost),
                                    isConfirmed,
                                    (ring, error) -> result.complete(error == null ? OK : error)));
            return result;
        }

        String recover(NodeId node, List<NodeId> lost) {
            return await(request(node, lost, true));
        }

        /** Loses west, lets all messages pass again, and completes a recovery. */
        void recoverFromLossOfWest() {
            WEST.forEach(world::lose);
            awaitDead(EAST, WEST);
            isDropped = (to, message) -> false;
            assertThat(recover(E2, WEST)).isEqualTo(OK);
            awaitMembers(EAST);
        }

        void pauseForBackup(NodeId node) {
            world.runInProcess(node, process -> {
                EngineShard shard = engine(process).shardOf(KEY);
                shard.loop().execute(() -> shard.quorum().backupPause().start(TIMEOUT, () -> {}));
            });
        }

        /** Writes a value in a transaction, and runs a task between its first run and its votes. */
        CasOutcome<Boolean> transact(NodeId node, String value, Runnable beforeVotes) {
            TypedValue string = TypedValue.string(value.getBytes(StandardCharsets.UTF_8));
            CompletableFuture<Boolean> result = new CompletableFuture<>();
            TransactionFunction<Boolean> write = view -> {
                view.put(KEY, new Cell.Live(Version.ZERO, Cell.NEVER, string));
                return result;
            };
            CompletableFuture<CasOutcome<Boolean>> outcome = new CompletableFuture<>();
            world.runInProcess(
                    node,
                    process -> ((MurmurProcess) process).transact(List.of(KEY), SETTLING, write, outcome::complete));
            await(() -> result.getNumberOfDependents() > 0);
            beforeVotes.run();
            result.complete(true);
            await(outcome::isDone);
            return outcome.join();
        }

        void put(NodeId node, String value, Consistency level) {
            byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
            assertThat(call(
                            node,
                            new ClientRequest.Put(
                                    ++lastId,
                                    0,
                                    deadline(),
                                    KEY,
                                    TypedValue.string(bytes),
                                    ClientRequest.TTL_NONE,
                                    level)))
                    .as("seed %d", seed)
                    .isInstanceOf(ClientReply.Written.class);
        }

        @Nullable
        String get(NodeId node, Consistency level) {
            ClientReply.Result result = call(node, new ClientRequest.Get(++lastId, 0, deadline(), KEY, level));
            assertThat(result).as("seed %d", seed).isInstanceOf(ClientReply.Value.class);
            Cell.Live cell = ((ClientReply.Value) result).cell();
            return cell == null ? null : new String(cell.bytes(), StandardCharsets.UTF_8);
        }

        private long deadline() {
            return client.clock().monotonicNanos() + SETTLING.toNanos();
        }

        private ClientReply.Result call(NodeId node, ClientRequest request) {
            client.network().send(node, request);
            await(() -> !replies.isEmpty());
            return ((ClientReply.One) replies.remove()).result();
        }

        void awaitDead(List<NodeId> observers, List<NodeId> nodes) {
            for (NodeId observer : observers) {
                Engine engine = Objects.requireNonNull(engines.get(observer));
                var membership = engine.queryCluster(view -> engine.membership());
                await(() -> membership.isDone()
                        && nodes.stream().allMatch(membership.join().view()::isDead));
            }
        }

        void awaitMembers(List<NodeId> nodes) {
            await(() -> nodes.stream()
                    .map(world::ringOf)
                    .allMatch(ring -> ring != null
                            && ring.transition() == null
                            && ring.members().size() == nodes.size()));
        }

        String await(CompletableFuture<String> result) {
            await(result::isDone);
            return result.join();
        }

        void await(BooleanSupplier condition) {
            boolean isMet = world.runUntil(condition, TIMEOUT);
            assertThat(world.violations()).as("seed %d", seed).isEmpty();
            assertThat(isMet).as("seed %d", seed).isTrue();
        }

        void run(Duration duration) {
            world.run(duration);
            assertThat(world.violations()).as("seed %d", seed).isEmpty();
        }
    }
}

package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.engine.size.KeyCount;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.ProgressMessage;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a node whose disk has gone back in time causes no wrong result, and rebuilds its data. */
@Tag("slow")
class RollbackTest {
    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final NodeId D = new NodeId(4, 4);
    private static final List<NodeId> FOUNDERS = List.of(A, B, C);
    private static final String ABSENT = "absent";
    private static final String FAILED = "failed";
    private static final List<Key> KEYS = IntStream.range(0, 16)
            .mapToObj(n -> Key.of(ClusterScenario.CACHE.name(), "key" + n))
            .toList();

    /** Long enough for the peers to store a node's progress. */
    private static final Duration SETTLING = Duration.ofSeconds(7);

    /** Long enough for repairs to purge all tombstones. */
    private static final Duration PURGING = Duration.ofSeconds(45);

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORGET_LOG_EXTENT"})
    void nodeWithoutItsLogCountsInNoQuorum(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.world.kill(C);
        cluster.restart(A);
        cluster.write(B, "first");
        cluster.world.kill(B);
        Map<String, byte[]> files = cluster.snapshot(A);
        files.keySet().removeIf(name -> name.endsWith(".log"));

        cluster.restore(A, files);
        cluster.restart(C);

        if (mutant == Mutant.NONE) {
            assertThat(cluster.read(A, Consistency.QUORUM)).containsOnly(FAILED);
            assertThat(cluster.read(C, Consistency.QUORUM)).containsOnly(FAILED);
            cluster.restart(B);
            cluster.awaitRebuilds();
            assertThat(cluster.read(A, Consistency.ONE)).containsOnly("first");
        } else {
            assertThat(cluster.read(C, Consistency.QUORUM)).contains(ABSENT);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORGET_PEER_PROGRESS"})
    void snapshotDoesNotBringDeletedKeysBack(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.write(B, "old");
        Map<String, byte[]> snapshot = cluster.snapshot(A);
        cluster.write(B, ABSENT);
        cluster.run(PURGING);
        FOUNDERS.forEach(cluster.world::crash);

        // The node restarts once more before it meets a peer, and the answers are late.
        cluster.restore(A, snapshot);
        cluster.isDropped = (to, message) -> to.equals(A) && message instanceof ProgressMessage;
        FOUNDERS.forEach(cluster::restart);
        // A quorum read would hide the mutant, because the other replicas outvote an old key.
        List<String> values = new ArrayList<>(mutant == Mutant.NONE ? cluster.read(A, Consistency.QUORUM) : List.of());
        cluster.isDropped = (to, message) -> false;
        cluster.awaitRebuilds();
        values.addAll(cluster.read(A, Consistency.ONE));
        values.addAll(cluster.read(A, Consistency.ALL));

        assertThat(values.contains("old")).isEqualTo(mutant != Mutant.NONE);
        assertThat(values.getLast()).isNotEqualTo(FAILED);
    }

    /** With heavy peers, A owns nothing in its snapshot. Otherwise the sources of its rebuild also reveal the new ring. */
    @ParameterizedTest
    @CsvSource({"NONE, 16, 16", "REBUILD_WITH_OLD_RING, 16, 0", "REBUILD_WITH_OLD_RING, 1, 16"})
    void rebuildsPartitionsGainedAfterSnapshot(Mutant mutant, int weightOfPeers, int expectedKeys) {
        Cluster cluster = new Cluster(mutant, weightOfPeers);
        cluster.world.start(D);
        cluster.awaitMembers(4);
        Map<String, byte[]> snapshot = cluster.snapshot(A);
        cluster.write(B, "new");
        cluster.change(B, new RingChange.Leave(D));
        cluster.awaitMembers(3);
        cluster.world.lose(D);
        cluster.run(PURGING);

        BiPredicate<NodeId, Message> isRepair = (to, message) -> message instanceof SyncRequest.Roots;
        cluster.isDropped = isRepair.or((to, message) -> to.equals(A) && message instanceof RingMessage.Decided);
        cluster.restore(A, snapshot);
        cluster.isDropped = isRepair;
        cluster.awaitRebuilds();

        var counts = Objects.requireNonNull(cluster.engines.get(A)).keyCounts();
        cluster.await(counts::isDone);
        long keys = counts.join()
                .getOrDefault(ClusterScenario.CACHE.name(), KeyCount.NONE)
                .keys();
        assertThat(keys).isEqualTo(expectedKeys);
    }

    @Test
    void rolledBackNodeDoesNotVoteOnRing() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Map<String, byte[]> snapshot = cluster.snapshot(A);
        cluster.restart(A);
        cluster.world.kill(B);
        cluster.restore(A, snapshot);
        cluster.restart(A);

        cluster.change(C, new RingChange.Move(C, "other", 2));
        cluster.run(SETTLING);

        assertThat(Objects.requireNonNull(cluster.world.ringOf(C)).epoch()).isOne();
        cluster.restart(B);
        cluster.awaitRebuilds();
        assertThat(Objects.requireNonNull(cluster.world.ringOf(A)).epoch()).isGreaterThan(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FORGET_LOG_EXTENT"})
    void nodeWithoutItsVoteDoesNotStart(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.world.kill(A);
        cluster.world.disk(A).delete("ring/vote");

        cluster.world.start(A);

        assertThat(cluster.world.isUp(A)).isEqualTo(mutant != Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_FSYNC_OF_LOG_EXTENT"})
    void powerLossIsNotMistakenForRollback(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        boolean isIntact = true;
        for (int round = 0; round < 6 && isIntact; round++) {
            cluster.run(SETTLING);
            cluster.write(B, "x".repeat(1_000));
            FOUNDERS.forEach(cluster.world::crash);
            cluster.world.startAll();
            isIntact = cluster.world.violations().isEmpty() && FOUNDERS.stream().allMatch(cluster.world::isUp);
        }

        assertThat(isIntact).isEqualTo(mutant == Mutant.NONE);
    }

    @Test
    void rollbackOfAllNodesMustBeAcceptedEachTime() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Map<NodeId, Map<String, byte[]>> snapshots = new TreeMap<>();
        for (NodeId node : FOUNDERS) {
            cluster.write(B, "value" + node.low());
            cluster.run(SETTLING);
            snapshots.put(node, cluster.snapshot(node));
        }
        cluster.write(B, "lost");

        for (int round = 0; round < 2; round++) {
            FOUNDERS.forEach(cluster.world::kill);
            snapshots.forEach(cluster::restore);
            cluster.run(PURGING);
            assertThat(cluster.read(C, Consistency.QUORUM)).containsOnly(FAILED);

            cluster.world.runInProcess(
                    C, process -> ((MurmurProcess) process).engine().acceptLoss());
            cluster.awaitRebuilds();
            assertThat(cluster.read(A, Consistency.ALL)).containsOnly("value3");
        }
    }

    private static final class Cluster {
        private final World world;
        private final ClientEnvironment client;
        private final Map<Long, ClientReply.Result> results = new HashMap<>();
        private final Map<NodeId, Engine> engines = new HashMap<>();
        private BiPredicate<NodeId, Message> isDropped = (to, message) -> false;
        private long lastId;

        Cluster(Mutant mutant) {
            this(mutant, 1);
        }

        Cluster(Mutant mutant, int weightOfPeers) {
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    node -> start(node, mutant, node.id().equals(A) ? 1 : weightOfPeers),
                    Transcript.NONE);
            FOUNDERS.forEach(node -> world.addNode(node, "n" + node.low()));
            world.addSpare(D, "n4");
            client = world.addClient(
                    new NodeId(9, 9),
                    "client",
                    (from, reply) -> results.put(reply.id(), ((ClientReply.One) reply).result()));
            world.startAll();
            awaitMembers(3);
            run(SETTLING);
        }

        private MurmurProcess start(NodeEnvironment node, Mutant mutant, int weight) throws IOException {
            String name = "n" + node.id().low();
            Member self = new Member(node.id(), name, name, 7000, "region", "zone", weight);
            MurmurProcess process = new MurmurProcess(
                    node.withNetwork((to, message) -> {
                        if (!isDropped.test(to, message)) {
                            node.network().send(to, message);
                        }
                    }),
                    mutant,
                    SimulationProfile.BRIEF,
                    new ChangeScenario.Plan(self, FOUNDERS, 3, 4, 3, null),
                    Map.of(ClusterScenario.CACHE.name(), ClusterScenario.CACHE));
            engines.put(node.id(), process.engine());
            return process;
        }

        Map<String, byte[]> snapshot(NodeId node) {
            return world.disk(node).snapshot();
        }

        void restore(NodeId node, Map<String, byte[]> files) {
            world.kill(node);
            world.disk(node).restore(files);
            restart(node);
        }

        void restart(NodeId node) {
            world.kill(node);
            world.start(node);
            run(SETTLING);
        }

        void change(NodeId node, RingChange change) {
            world.runInProcess(
                    node, process -> ((MurmurProcess) process).engine().change(change, (ring, error) -> {}));
        }

        /** Writes all keys, or deletes them if the value is {@link #ABSENT}. */
        void write(NodeId node, String value) {
            TypedValue bytes = TypedValue.string(value.getBytes(StandardCharsets.UTF_8));
            for (Key key : KEYS) {
                ClientRequest request = value.equals(ABSENT)
                        ? new ClientRequest.Delete(++lastId, 0, deadline(), key, Consistency.QUORUM)
                        : new ClientRequest.Put(
                                ++lastId, 0, deadline(), key, bytes, ClientRequest.TTL_NONE, Consistency.QUORUM);
                assertThat(call(node, request)).isInstanceOf(ClientReply.Written.class);
            }
        }

        List<String> read(NodeId node, Consistency level) {
            return KEYS.stream().map(key -> read(node, key, level)).toList();
        }

        private String read(NodeId node, Key key, Consistency level) {
            if (call(node, new ClientRequest.Get(++lastId, 0, deadline(), key, level))
                    instanceof ClientReply.Value value) {
                Cell.Live cell = value.cell();
                return cell == null ? ABSENT : new String(cell.bytes(), StandardCharsets.UTF_8);
            }
            return FAILED;
        }

        private long deadline() {
            return client.clock().monotonicNanos() + Duration.ofSeconds(2).toNanos();
        }

        private ClientReply.@Nullable Result call(NodeId node, ClientRequest request) {
            client.network().send(node, request);
            world.runUntil(() -> results.containsKey(request.id()), Duration.ofSeconds(3));
            return results.get(request.id());
        }

        void awaitMembers(int count) {
            await(() -> FOUNDERS.stream()
                    .map(world::ringOf)
                    .allMatch(ring -> ring != null
                            && ring.transition() == null
                            && ring.members().size() == count));
        }

        void awaitRebuilds() {
            run(SETTLING);
            await(() ->
                    engines.values().stream().allMatch(engine -> engine.losses().isEmpty()));
            run(Duration.ofSeconds(1));
        }

        void await(BooleanSupplier condition) {
            boolean isMet = world.runUntil(condition, Duration.ofMinutes(5));
            assertThat(world.violations()).isEmpty();
            assertThat(isMet).isTrue();
        }

        void run(Duration duration) {
            world.run(duration);
            assertThat(world.violations()).isEmpty();
        }
    }
}

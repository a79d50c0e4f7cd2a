package io.murmur.scenarios;

import static io.murmur.scenarios.TransactionCluster.count;
import static io.murmur.scenarios.TransactionCluster.counter;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that a QUORUM read returns only a chosen cell, even if the replicas no longer have their promises.
 *
 * <p>The test acts as two proposers that add 1 and 10 to an absent key. Each has reached one replica. After a read has
 * returned 1, no read may return 10.
 */
class UnsettledCellTest {

    private static final NodeId LOWER = new NodeId(1, 1);
    private static final NodeId HIGHER = new NodeId(2, 2);

    /** Shares its zone with the joining node, and so hands over half of its partitions. */
    private static final NodeId FORMER = new NodeId(3, 3);

    private static final NodeId JOINING = new NodeId(4, 4);
    private static final List<NodeId> NODES = List.of(LOWER, HIGHER, FORMER, JOINING);
    private static final List<Key> KEYS = TransactionCluster.keys(12);

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "RESTART_SETTLES_CELL"})
    void readIsNotUndoneAfterRestart(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        Key key = KEYS.getFirst();
        Cell lower = cluster.race(key);
        cluster.send(
                FORMER,
                new PeerRequest.Write(1, cluster.epoch(key), cluster.deadline(), key, lower),
                PeerReply.BallotRejected.class);

        cluster.restart(FORMER);

        assertThat(cluster.readWithoutAndWithHigher(key)).containsExactly(1, mutant == Mutant.NONE ? 1 : 10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "STREAMING_SETTLES_CELL"})
    void readIsNotUndoneAfterJoin(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        KEYS.forEach(cluster::race);

        Key moved = cluster.join();

        assertThat(cluster.readWithoutAndWithHigher(moved)).containsExactly(1, mutant == Mutant.NONE ? 1 : 10);
    }

    @Test
    void readsAfterRestartWriteNothing() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Key key = KEYS.getFirst();
        Version version = cluster.newBallot();
        cluster.choose(key, version);

        NODES.subList(0, 3).forEach(cluster::restart);

        assertThat(cluster.read(LOWER, key, Consistency.QUORUM).seen()).isEqualTo(version);
        assertThat(cluster.read(LOWER, key, Consistency.SERIAL).seen()).isEqualTo(version);
    }

    @Test
    void repeatedReadsAfterJoinRewriteKeyOnce() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Version version = cluster.newBallot();
        KEYS.forEach(key -> cluster.choose(key, version));

        Key moved = cluster.join();

        assertThat(IntStream.range(0, 200)
                        .mapToObj(read ->
                                cluster.read(JOINING, moved, Consistency.QUORUM).seen())
                        .distinct())
                .startsWith(version)
                .hasSize(2);
    }

    private static final class Cluster {
        private final Queue<Message> replies = new ArrayDeque<>();
        private final World world;
        private final ClientEnvironment client;

        Cluster(Mutant mutant) {
            world = new World(1, WorldSettings.DEFAULT, node -> start(node, mutant), Transcript.NONE);
            NODES.subList(0, 3).forEach(node -> world.addNode(node, "n" + node.low()));
            world.addSpare(JOINING, "n4");
            client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));
            world.startAll();
            awaitMembers(3);
        }

        /** Starts a node. The joining node cannot copy from the replica of the higher ballot. */
        private static MurmurProcess start(NodeEnvironment node, Mutant mutant) throws IOException {
            long number = node.id().low();
            Member self =
                    new Member(node.id(), "n" + number, "host" + number, 7000, "region", "z" + Math.min(number, 3), 1);
            Failure failure = new Failure.StorageFailed("injected failure", Failure.Effect.NONE);
            NodeEnvironment filtered = node.withNetwork((to, message) -> {
                Message sent = node.id().equals(HIGHER) && message instanceof SyncReply reply
                        ? new SyncReply.Refused(reply.id(), reply.epoch(), failure)
                        : message;
                node.network().send(to, sent);
            });
            ChangeScenario.Plan plan = new ChangeScenario.Plan(self, List.of(LOWER), 3, 4, 3, null);
            return new MurmurProcess(filtered, mutant, SimulationProfile.HINTS_ALONE, plan, ClusterScenario.CACHES);
        }

        /** Leaves two proposals on one replica each, and returns the one with the lower ballot. */
        Cell race(Key key) {
            Cell lower = counter(1, newBallot());
            propose(key, lower, List.of(LOWER, FORMER), List.of(LOWER));
            propose(key, counter(10, newBallot()), List.of(HIGHER, FORMER), List.of(HIGHER));
            return lower;
        }

        void choose(Key key, Version ballot) {
            propose(key, counter(1, ballot), NODES.subList(0, 3), NODES.subList(0, 3));
        }

        private void propose(Key key, Cell cell, List<NodeId> promising, List<NodeId> accepting) {
            PeerRequest prepare = new PeerRequest.Prepare(1, epoch(key), deadline(), key, cell.version(), null);
            for (NodeId node : promising) {
                assertThat(send(node, prepare, PeerReply.Promised.class).cell()).isNull();
            }
            List<PeerReply.AncestryLink> ancestry = List.of(new PeerReply.AncestryLink(cell.version(), null));
            PeerRequest accept = new PeerRequest.Accept(2, epoch(key), deadline(), key, cell, ancestry, null, null);
            accepting.forEach(node -> send(node, accept, PeerReply.Accepted.class));
        }

        Version newBallot() {
            world.run(Duration.ofMillis(10));
            return new Version(Version.before(client.clock().wallMillis()).timestamp(), new NodeId(9, 9));
        }

        List<Integer> readWithoutAndWithHigher(Key key) {
            world.crash(HIGHER);
            int first = count(read(LOWER, key, Consistency.QUORUM).cell());
            world.start(HIGHER);
            world.run(Duration.ofSeconds(3));
            return List.of(first, count(read(HIGHER, key, Consistency.ALL).cell()));
        }

        ClientReply.Value read(NodeId node, Key key, Consistency level) {
            return (ClientReply.Value)
                    send(node, new ClientRequest.Get(1, 0, deadline(), key, level), ClientReply.One.class)
                            .result();
        }

        void restart(NodeId node) {
            world.crash(node);
            world.start(node);
            world.run(Duration.ofSeconds(3));
        }

        /** Adds the fourth node, and returns a key that has moved to it. */
        Key join() {
            world.start(JOINING);
            awaitMembers(4);
            Ring ring = Objects.requireNonNull(world.newestRing());
            return KEYS.stream()
                    .filter(key -> ring.owners(ring.partitionOf(key.slot())).contains(JOINING))
                    .findFirst()
                    .orElseThrow();
        }

        private void awaitMembers(int count) {
            await(() -> NODES.subList(0, count).stream()
                    .map(world::ringOf)
                    .allMatch(ring -> ring != null && ring.members().size() == count));
        }

        long epoch(Key key) {
            Ring ring = Objects.requireNonNull(world.newestRing());
            return ring.ownershipEpoch(ring.partitionOf(key.slot()));
        }

        long deadline() {
            return client.clock().monotonicNanos() + TransactionCluster.TIMEOUT.toNanos();
        }

        <R> R send(NodeId node, Message request, Class<R> replyType) {
            client.network().send(node, request);
            await(() -> !replies.isEmpty());
            return replyType.cast(replies.remove());
        }

        private void await(BooleanSupplier condition) {
            boolean isMet = world.runUntil(condition, Duration.ofMinutes(2));
            assertThat(world.violations()).isEmpty();
            assertThat(isMet).isTrue();
        }
    }
}

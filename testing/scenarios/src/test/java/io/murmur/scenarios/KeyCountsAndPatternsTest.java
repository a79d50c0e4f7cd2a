package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Verifies the counts and the pattern matching of replicas that have missed writes and are never repaired. */
class KeyCountsAndPatternsTest {

    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final Ring RING = RingPlanner.first(
            16,
            3,
            Stream.of(A, B, C)
                    .map(id -> new Member(id, "n" + id.low(), "host", 7000, "region", "zone", 1))
                    .toList());
    private static final String CACHE = ClusterScenario.CACHE.name();
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @Test
    void countsKeysThatEachReplicaHasOnlyPartly() {
        assertThat(countDivergedKeys(Mutant.NONE)).isEqualTo(3);
        assertThat(countDivergedKeys(Mutant.COMPARE_ONLY_KEY_COUNTS)).isEqualTo(2);
    }

    private static long countDivergedKeys(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        assertThat(cluster.count()).isZero();
        cluster.put("x", A, B);
        cluster.put("y", B, C);
        cluster.put("z", A, C);
        return cluster.count();
    }

    @Test
    void omitsValuesThatExpiredSinceTheLastCount() {
        assertThat(countAfterExpiry(Mutant.NONE)).isZero();
        assertThat(countAfterExpiry(Mutant.COUNT_EXPIRED_KEYS)).isOne();
    }

    private static long countAfterExpiry(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        Version now = cluster.nextVersion();
        cluster.write(key("x"), new Cell.Live(now, now.wallMillis() + 3000, TypedValue.string(new byte[1])), A, B, C);
        assertThat(cluster.count()).isOne();
        cluster.world.run(Duration.ofSeconds(4));
        return cluster.count();
    }

    @Test
    void respectsMissedClearAcrossRestartWhileANodeIsDown() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.put("x", A, B, C);
        cluster.put("y", A, B, C);
        assertThat(cluster.count()).isEqualTo(2);

        int first = RING.firstSlot(RING.partitionOf(key("x").slot()));
        cluster.write(
                RangeTombstone.key(CACHE, first, first + RING.slotsPerPartition() - 1),
                RangeTombstone.cell(cluster.nextVersion()),
                B,
                C);
        assertThat(cluster.count()).isZero();

        cluster.put("z", B, C);
        cluster.world.kill(B);
        cluster.world.kill(C);
        cluster.world.start(B);
        cluster.world.run(Duration.ofSeconds(5));
        assertThat(cluster.count()).isOne();
    }

    @Test
    void findsMatchesBehindManyOtherEntries() {
        assertThat(listMatches(Mutant.NONE)).containsExactly(key("m*1"));
        assertThat(listMatches(Mutant.END_LISTING_AT_UNMATCHED_KEY)).doesNotContain(key("m*1"));
    }

    private static List<Key> listMatches(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        for (int i = 0; i < 6; i++) {
            cluster.write(
                    key("a" + i),
                    new Cell.Live(cluster.nextVersion(), Cell.NEVER, TypedValue.string(new byte[50_000])),
                    B,
                    C);
        }
        cluster.put("m*1", B, C);
        cluster.put("m*2", A, B, C);
        cluster.write(key("m*2"), new Cell.Tombstone(cluster.nextVersion()), B, C);
        return cluster.list(key("m*"));
    }

    private static Key key(String name) {
        return Key.of(CACHE, "{slot}" + name);
    }

    /** Three nodes, of which A coordinates. Writes go directly to the chosen replicas. */
    private static final class Cluster {
        private final List<Message> replies = new ArrayList<>();
        private final World world;
        private final ClientEnvironment client;

        Cluster(Mutant mutant) {
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    MurmurProcess.with(mutant, SimulationProfile.HINTS_ALONE),
                    Transcript.NONE);
            List.of(A, B, C).forEach(node -> world.addNode(node, "n" + node.low()));
            world.publish(RING);
            client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));
            world.startAll();
            world.run(Duration.ofSeconds(1));
        }

        Version nextVersion() {
            world.run(Duration.ofMillis(2));
            return Version.before(client.clock().wallMillis());
        }

        void put(String name, NodeId... replicas) {
            write(key(name), new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(new byte[1])), replicas);
        }

        void write(Key key, Cell cell, NodeId... replicas) {
            for (NodeId replica : replicas) {
                assertThat(send(replica, new PeerRequest.Write(1, RING.epoch(), deadline(), key, cell, null)))
                        .isNotInstanceOf(PeerReply.Refused.class);
            }
        }

        long count() {
            List<Long> counts = new ArrayList<>();
            world.runInProcess(A, process -> process.countInCluster(CACHE, TIMEOUT, counts::add));
            assertThat(world.runUntil(() -> !counts.isEmpty(), TIMEOUT)).isTrue();
            return counts.getFirst();
        }

        List<Key> list(Key prefix) {
            List<Key> found = new ArrayList<>();
            Key after = null;
            do {
                Message reply = send(
                        A,
                        new ClientRequest.GetKeys(
                                1,
                                0,
                                deadline(),
                                CACHE,
                                prefix.slot(),
                                after,
                                10,
                                Consistency.QUORUM,
                                0,
                                prefix.bytes()));
                ClientReply.Keys page = (ClientReply.Keys) ((ClientReply.One) reply).result();
                found.addAll(page.live());
                after = page.after();
            } while (after != null);
            return found;
        }

        private long deadline() {
            return client.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        private Message send(NodeId node, Message request) {
            replies.clear();
            client.network().send(node, request);
            assertThat(world.runUntil(() -> !replies.isEmpty(), TIMEOUT)).isTrue();
            return replies.getFirst();
        }
    }
}

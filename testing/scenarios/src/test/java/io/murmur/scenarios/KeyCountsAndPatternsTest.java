package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Verifies the results and the cost of listings and counts, also if replicas have missed writes. */
class KeyCountsAndPatternsTest {

    private static final NodeId A = new NodeId(1, 1);
    private static final NodeId B = new NodeId(2, 2);
    private static final NodeId C = new NodeId(3, 3);
    private static final Ring RING = ring(16);
    private static final String CACHE = ClusterScenario.CACHE.name();
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @Test
    void countsKeysThatEachReplicaHasOnlyPartly() {
        assertThat(countDivergedKeys(Mutant.NONE)).isEqualTo(3);
        assertThat(countDivergedKeys(ListingMutants.COMPARE_ONLY_KEY_COUNTS)).isEqualTo(2);
    }

    private static long countDivergedKeys(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        assertThat(cluster.count()).isZero();
        cluster.put("x", A, B);
        cluster.put("y", B, C);
        cluster.put("z", A, C);
        return cluster.count();
    }

    /** Each change reaches two replicas or all, while all of them keep their counts. */
    @Test
    void followsChangesThatReplicasHaveMissed() {
        Ring ring = ring(16, A, B, C, new NodeId(4, 4), new NodeId(5, 5));
        Cluster cluster = new Cluster(Mutant.NONE, ring);
        Random random = new Random(1);
        Set<Key> live = new HashSet<>();
        for (int change = 1; change <= 300; change++) {
            Key key = Key.of(CACHE, "key:" + random.nextInt(80));
            List<NodeId> owners = new ArrayList<>(ring.owners(ring.partitionOf(key.slot())));
            if (random.nextInt(10) == 0) {
                owners.remove(random.nextInt(owners.size()));
            }
            if (random.nextInt(3) == 0) {
                cluster.write(key, new Cell.Tombstone(cluster.nextVersion()), owners.toArray(NodeId[]::new));
                live.remove(key);
            } else {
                cluster.put(key, owners.toArray(NodeId[]::new));
                live.add(key);
            }
            if (change % 10 == 0) {
                assertThat(cluster.count()).as("after %d changes", change).isEqualTo(live.size());
            }
        }
    }

    /** One partition has a large hash tag, and the others have a few hundred keys each. */
    @Test
    void continuesSlowScansInFurtherRequestsAndDoesNotRepeatThem() {
        Cluster cluster = new Cluster(Mutant.NONE, RING, SimulationProfile.FULL_SIZE);
        Cell cell = new Cell.Live(cluster.nextVersion(), Cell.NEVER, TypedValue.string(new byte[1]));
        List<Key> keys = IntStream.range(0, 12_000)
                .mapToObj(number -> number < 7_000 ? key("" + number) : Key.of(CACHE, "key:" + number))
                .toList();
        Lists.partition(keys, 200).forEach(batch -> cluster.store(batch, cell));
        List.of(A, B, C).forEach(node -> cluster.world.slowDisk(node, 200));

        assertThat(cluster.count()).isEqualTo(keys.size());
        assertThat(cluster.transcript)
                .anyMatch(line -> line.contains("KeysCounted []"))
                .noneMatch(line -> line.contains("Heads of partition"));
        assertThat(cluster.takeRequestCount("CountKeys")).isBetween(8L, 60L);

        assertThat(cluster.count()).isEqualTo(keys.size());
        assertThat(cluster.takeRequestCount("CountKeys")).isBetween(2L, 3L);
    }

    @Test
    void omitsValuesThatExpiredSinceTheLastCount() {
        assertThat(countAfterExpiry(Mutant.NONE)).isZero();
        assertThat(countAfterExpiry(ListingMutants.COUNT_EXPIRED_KEYS)).isOne();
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
        assertThat(listMatches(ListingMutants.END_LISTING_AT_UNMATCHED_KEY)).doesNotContain(key("m*1"));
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

    @Test
    void scansSparseCacheWithFewRequests() {
        Cluster cluster = new Cluster(Mutant.NONE, ring(1024));
        List<Key> keys = cluster.fill(14);

        assertThat(cluster.listAll(64)).isEqualTo(keys);
        assertThat(cluster.takeRequestCount("Heads")).isBetween(4L, 5L);
        assertThat(cluster.count()).isEqualTo(14);
        assertThat(cluster.takeRequestCount("CountKeys")).isBetween(2L, 3L);
    }

    @Test
    void mergesNodesThatHaveDifferentPartitions() {
        Ring ring = ring(64, A, B, C, new NodeId(4, 4), new NodeId(5, 5));
        Cluster cluster = new Cluster(Mutant.NONE, ring);
        List<Key> keys = new ArrayList<>();
        for (int partition = 0; partition < 64; partition += 3) {
            Key key = Key.inSlot(CACHE, KeyKind.ENTRY, ring.firstSlot(partition), "");
            List<NodeId> owners = new ArrayList<>(ring.owners(partition));
            owners.remove(keys.size() % 3);
            cluster.put(key, owners.toArray(NodeId[]::new));
            keys.add(key);
        }

        assertThat(cluster.listAll(64)).isEqualTo(keys);
        assertThat(cluster.count()).isEqualTo(keys.size());
    }

    @Test
    void listsOnePartitionIfItFillsThePage() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.fill(200);

        assertThat(cluster.page(0, null, 4).live()).hasSize(4);
        assertThat(cluster.takeRequestCount("Heads")).isEqualTo(2);
    }

    @Test
    void feedConsumerCatchesUpWithFewRequestsAlsoAfterItsNodeIsKilled() {
        Cluster cluster = new Cluster(Mutant.NONE, ring(1024));
        List<Key> keys = cluster.fill(300);

        List<Key> received = new ArrayList<>();
        ChangePosition position = cluster.catchUp(C, ChangePosition.START, received);
        assertThat(received).isEqualTo(keys);
        // A simulated node's reply holds only about 20 keys.
        assertThat(cluster.takeRequestCount("Heads")).isLessThan(150);

        cluster.world.kill(C);
        received.clear();
        cluster.catchUp(A, position, received);
        assertThat(received).isEqualTo(keys);
        assertThat(cluster.takeRequestCount("Heads")).isLessThan(150);
    }

    @Test
    void continuesWhereSlowReplicaStopped() {
        Cluster cluster = withSlowReplica(Mutant.NONE);
        assertThat(cluster.listAll(64)).hasSize(60);
        assertThat(cluster.count()).isEqualTo(60);

        assertThat(withSlowReplica(ListingMutants.SKIP_UNSCANNED_PARTITIONS).listAll(64))
                .hasSizeLessThan(60);
    }

    private static Cluster withSlowReplica(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, ring(1024));
        cluster.fill(60);
        List.of(A, B, C).forEach(node -> cluster.world.slowDisk(node, 200));
        return cluster;
    }

    @Test
    void appliesEachClearToItsPartition() {
        assertThat(listAfterMissedClear(Mutant.NONE)).containsExactly(inPartition(5));
        assertThat(listAfterMissedClear(ListingMutants.REPORT_FIRST_PARTITIONS_CLEAR))
                .contains(inPartition(9));
    }

    private static List<Key> listAfterMissedClear(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.put(inPartition(5), A, B, C);
        cluster.put(inPartition(9), A, B, C);
        Key rangeTombstone = RangeTombstone.key(CACHE, RING.firstSlot(9), RING.lastSlot(9));
        cluster.write(rangeTombstone, RangeTombstone.cell(cluster.nextVersion()), B, C);
        return cluster.listAll(64);
    }

    @Test
    void rejectsRequestIfAnyPartitionHasMoved() {
        assertThat(countWithStaleRing(Mutant.NONE))
                .isEqualTo(new SyncReply.Refused(1, 2, new Failure.StaleRing(2, Failure.Effect.NONE)));
        assertThat(countWithStaleRing(ListingMutants.CHECK_FIRST_PARTITIONS_EPOCH))
                .isInstanceOf(SyncReply.KeysCounted.class);
    }

    private static Message countWithStaleRing(Mutant mutant) {
        List<List<NodeId>> owners = Collections.nCopies(2, List.of(A, B, C));
        Cluster cluster =
                new Cluster(mutant, new Ring(2, 2, 3, RING.members(), owners, RING.voters(), List.of(1L, 2L), null));
        return cluster.send(
                A, new SyncRequest.CountKeys(1, 1, cluster.deadline(), List.of(0, 1), CACHE, 0, Slots.COUNT - 1, 1));
    }

    private static Ring ring(int partitions) {
        return ring(partitions, A, B, C);
    }

    private static Ring ring(int partitions, NodeId... nodes) {
        return RingPlanner.first(
                partitions,
                3,
                Stream.of(nodes)
                        .map(id -> new Member(id, "n" + id.low(), "host", 7000, "region", "zone", 1))
                        .toList());
    }

    private static Key inPartition(int partition) {
        return Key.inSlot(CACHE, KeyKind.ENTRY, RING.firstSlot(partition), "");
    }

    private static Key key(String name) {
        return Key.of(CACHE, "{slot}" + name);
    }

    /** Three nodes, of which A coordinates. Writes go directly to the chosen replicas. */
    private static final class Cluster {
        private final List<Message> replies = new ArrayList<>();
        private final List<String> transcript = new ArrayList<>();
        private final Ring ring;
        private final World world;
        private final ClientEnvironment client;

        Cluster(Mutant mutant) {
            this(mutant, RING);
        }

        Cluster(Mutant mutant, Ring ring) {
            this(mutant, ring, SimulationProfile.HINTS_ALONE);
        }

        Cluster(Mutant mutant, Ring ring, SimulationProfile profile) {
            this.ring = ring;
            world = new World(
                    1, WorldSettings.DEFAULT, MurmurProcess.with(mutant, profile), Transcript.to(transcript::add));
            ring.members().forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(ring);
            client = world.addClient(new NodeId(9, 9), "client", (from, reply) -> replies.add(reply));
            world.startAll();
            world.run(Duration.ofSeconds(1));
        }

        Version nextVersion() {
            world.run(Duration.ofMillis(2));
            return Version.before(client.clock().wallMillis());
        }

        void put(String name, NodeId... replicas) {
            put(key(name), replicas);
        }

        void put(Key key, NodeId... replicas) {
            write(key, new Cell.Live(nextVersion(), Cell.NEVER, TypedValue.string(new byte[1])), replicas);
        }

        /** Writes keys to all replicas, and returns them in key order. */
        List<Key> fill(int count) {
            List<Key> keys = IntStream.range(0, count)
                    .mapToObj(number -> Key.of(CACHE, "key:" + number))
                    .sorted()
                    .toList();
            keys.forEach(key -> put(key, A, B, C));
            return keys;
        }

        /** Returns the number of requests of a type that nodes have received since the last call. */
        long takeRequestCount(String type) {
            long count = transcript.stream()
                    .filter(line -> line.contains(type + " of partition"))
                    .count();
            transcript.clear();
            return count;
        }

        ClientReply.Keys page(int slot, @Nullable Key after, int limit) {
            ClientRequest request = new ClientRequest.GetKeys(
                    1, 0, deadline(), CACHE, slot, after, limit, Consistency.QUORUM, 0, null, false);
            return (ClientReply.Keys) ((ClientReply.One) send(A, request)).result();
        }

        List<Key> listAll(int limit) {
            ClientReply.Keys page = page(0, null, limit);
            List<Key> found = new ArrayList<>(page.live());
            while (page.nextSlot() != ClientReply.Keys.NO_SLOT) {
                page = page(page.nextSlot(), page.after(), limit);
                found.addAll(page.live());
            }
            return found;
        }

        /** Opens a change feed at a node, and returns the position after the scan that follows. */
        ChangePosition catchUp(NodeId node, ChangePosition from, List<Key> received) {
            long startNanos = world.nowNanos();
            ChangePosition position = from;
            while (position.equals(from) || position.isScanning()) {
                Message reply = send(node, position.request(1, 0, deadline(), CACHE, ClientRequest.MAX_BATCH, 0xFFFF));
                ChangePosition.PollResult result = position.advance(((ClientReply.One) reply).result());
                received.addAll(result.keys());
                position = result.next();
            }
            assertThat(Duration.ofNanos(world.nowNanos() - startNanos)).isLessThan(Duration.ofSeconds(2));
            return position;
        }

        void write(Key key, Cell cell, NodeId... replicas) {
            for (NodeId replica : replicas) {
                assertThat(send(replica, new PeerRequest.Write(1, ring.epoch(), deadline(), key, cell, null)))
                        .isNotInstanceOf(PeerReply.Refused.class);
            }
        }

        /** Writes keys to all nodes concurrently. */
        void store(List<Key> keys, Cell cell) {
            replies.clear();
            for (NodeId node : world.nodes()) {
                keys.forEach(key -> client.network()
                        .send(node, new PeerRequest.Write(1, ring.epoch(), deadline(), key, cell, null)));
            }
            assertThat(world.runUntil(() -> replies.size() == 3 * keys.size(), TIMEOUT))
                    .isTrue();
            assertThat(replies).noneMatch(PeerReply.Refused.class::isInstance);
            transcript.clear();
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
                                prefix.bytes(),
                                false));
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

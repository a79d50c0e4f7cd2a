package io.murmur.scenarios;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.CacheSizeLimit.Eviction;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TransactionMessage.Vote;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that eviction removes no message of a queue (docs/design/eviction.md#queues-and-eviction). */
class QueueEvictionTest {

    private static final String CACHE = "cache";
    private static final Key QUEUE = Key.of(CACHE, "{jobs}queue");
    private static final int MAX_ENTRIES = 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration OLD = Duration.ofSeconds(20);
    private static final ViewOperation SEND =
            ViewOperation.of(Opcode.QUEUE_SEND, List.of(new ViewElement(new byte[0], new byte[1], 0)));
    private static final ViewOperation RECEIVE = ViewOperation.of(Opcode.QUEUE_RECEIVE, List.of(), 1, 60_000);

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "LIST_ONLY_LOCAL_QUEUES"})
    void keepsQueueThatTheEvictingReplicaHasMissed(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.write(QUEUE, cluster.oldCell(queue()), cluster.replicas.subList(1, 3));

        cluster.evictByAge();

        assertThat(cluster.size(QUEUE)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    /** The two replicas that list their queues are one that missed the queue, and one that alone has a newer cell. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "LIST_ONLY_OLD_QUEUES"})
    void keepsQueueWhoseFailedWriteReachedOneReplica(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        NodeId first = cluster.replicas.getFirst();
        NodeId last = cluster.replicas.getLast();
        cluster.write(QUEUE, cluster.oldCell(queue()), List.of(first, last));
        cluster.world.kill(last);
        cluster.world.run(Duration.ofSeconds(3));
        Key oldest = cluster.flood(MAX_ENTRIES - 1, cluster.replicas.subList(0, 2));
        cluster.world.run(Duration.ofSeconds(1));
        cluster.write(QUEUE, new Cell.Live(cluster.version(Duration.ZERO), Cell.NEVER, queue()), List.of(first));
        cluster.flood(MAX_ENTRIES / 2, cluster.replicas.subList(0, 2));

        cluster.awaitEvictionOf(oldest);
        cluster.world.kill(first);
        cluster.world.start(last);
        cluster.world.run(Duration.ofSeconds(3));
        cluster.coordinator = last;

        assertThat(cluster.size(QUEUE)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    @Test
    void doesNotRestoreDeletedQueueFromStaleReplica() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.write(QUEUE, cluster.oldCell(queue()), cluster.replicas);
        cluster.write(QUEUE, new Cell.Tombstone(cluster.version(OLD)), cluster.replicas.subList(1, 3));

        cluster.evictByAge();

        assertThat(cluster.size(QUEUE)).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "MISS_QUEUES_AFTER_SCAN"})
    void keepsQueuesCreatedDuringEvictions(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.evictByAge();
        cluster.apply(QUEUE, SEND);

        cluster.evictByAge();
        cluster.evictByAge();

        assertThat(cluster.size(QUEUE)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    @Test
    void keepsQueueAfterAllReplicasHaveRestarted() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.apply(QUEUE, SEND);
        cluster.restart();

        cluster.evictByAge();

        assertThat(cluster.size(QUEUE)).isOne();
    }

    /** A transaction has created the queue before the cutoff, and its replicas do not know the outcome yet. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SCAN_PAST_VOTE"})
    void keepsQueueInsideAnOpenVote(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        Cell.Live queue = new Cell.Live(cluster.version(Duration.ZERO), Cell.NEVER, queue());
        Key decision = Key.inSlot(SystemCache.of(Caches.FUNCTIONS), KeyKind.DECISION, QUEUE.slot(), "1");
        Version id = queue.version();
        VoteHeader header = new VoteHeader(id, decision, Consistency.SERIAL, cluster.replicas, List.of(QUEUE.slot()));
        List<VotedKey> keys = List.of(new VotedKey(QUEUE, cluster.ring.epoch(), null, queue, true));
        for (NodeId node : cluster.replicas) {
            // The age gives the vote a lease of 5 s.
            cluster.send(
                    node,
                    new Vote(
                            cluster.nextId(),
                            0,
                            cluster.deadline(),
                            0,
                            id,
                            10_000,
                            id.wallMillis(),
                            false,
                            header,
                            keys));
        }

        cluster.world.run(Duration.ofSeconds(1));
        Key oldest = cluster.flood(2 * MAX_ENTRIES, cluster.replicas);
        cluster.world.run(Duration.ofSeconds(10));
        cluster.awaitEvictionOf(oldest);

        assertThat(cluster.size(QUEUE)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    /** One of two replicas suffices to list the queues, but not to evict individually. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "LIST_QUEUE_ONLY_ONCE"})
    void skipsOnlyThePartitionWithQueue(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, 2, 1, Eviction.LRU, MAX_ENTRIES);
        cluster.write(QUEUE, cluster.oldCell(queue()), cluster.replicas);
        // Partitions that are six apart belong to the same shard.
        int partition = cluster.ring.partitionOf(QUEUE.slot());
        Key elsewhere = Key.inSlot(
                CACHE, KeyKind.ENTRY, cluster.ring.firstSlot(partition < 6 ? partition + 6 : partition - 6), "value");
        cluster.write(elsewhere, cluster.oldCell(TypedValue.string(new byte[1])), cluster.replicas);
        cluster.world.kill(cluster.replicas.getLast());

        cluster.flood(2 * MAX_ENTRIES, cluster.replicas.subList(0, 1));
        cluster.world.run(Duration.ofSeconds(40));

        assertThat(cluster.isStored(elsewhere)).isFalse();
        assertThat(cluster.isStored(QUEUE)).isEqualTo(mutant == Mutant.NONE);
    }

    /** The test is the evicting node, and the ballot was prepared by an earlier change of the key. */
    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_EVICTION_FENCE"})
    void keepsQueueCreatedWithOldBallotAfterTheListing(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        for (int change = 0; change < 2; change++) {
            cluster.apply(QUEUE, SEND);
            // A retry runs both phases, after which the key's changes prepare their next ballot.
            IdempotencyKey retry = new IdempotencyKey(
                    cluster.version(Duration.ZERO), cluster.client.clock().monotonicNanos(), true, 9);
            cluster.call(new ClientRequest.Delete(
                    cluster.nextId(), 0, cluster.deadline(), QUEUE, Consistency.SERIAL, false, false, retry));
        }
        cluster.world.run(Duration.ofSeconds(3));
        long cutoff = cluster.version(Duration.ofSeconds(2)).timestamp();

        cluster.listNoQueues(cutoff, cluster.replicas.subList(1, 3));
        cluster.apply(QUEUE, SEND);
        cluster.write(cluster.rangeTombstone(), RangeTombstone.evicting(cutoff), cluster.replicas);

        assertThat(cluster.size(QUEUE)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "BALLOT_NOT_DURABLE"})
    void doesNotAcknowledgePlainWriteOfQueueBelowTheCutoffEvenAfterRestart(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        Cell queue = cluster.oldCell(queue());
        Cell string = cluster.oldCell(TypedValue.string(new byte[1]));
        cluster.listNoQueues(cluster.version(Duration.ofSeconds(2)).timestamp(), cluster.replicas);

        assertThat(cluster.write(QUEUE, queue, cluster.replicas.subList(0, 1)))
                .hasOnlyElementsOfType(PeerReply.BallotRejected.class);
        assertThat(cluster.write(Key.of(CACHE, "{jobs}string"), string, cluster.replicas))
                .hasOnlyElementsOfType(PeerReply.WriteReply.class);
        cluster.restart();

        assertThat(cluster.write(QUEUE, queue, cluster.replicas.subList(1, 3)))
                .hasOnlyElementsOfType(
                        mutant == Mutant.NONE ? PeerReply.BallotRejected.class : PeerReply.WriteReply.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "LIST_ONLY_LOCAL_QUEUES"})
    void regionThatIsCutOffEvictsValuesButNotTheQueueOfTheOtherRegion(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, 3, 2, Eviction.LRU, MAX_ENTRIES);
        List<NodeId> local = cluster.replicasIn(true);
        List<NodeId> remote = cluster.replicasIn(false);
        cluster.world.cut(Set.copyOf(local), Set.copyOf(remote));
        cluster.world.cut(Set.copyOf(remote), Set.copyOf(local));
        cluster.write(QUEUE, cluster.oldCell(queue()), remote);

        Key oldest = cluster.flood(2 * MAX_ENTRIES, local);
        cluster.world.run(Duration.ofSeconds(10));
        assertThat(cluster.isStored(oldest)).isFalse();
        cluster.world.heal();
        cluster.world.run(Duration.ofSeconds(10));

        assertThat(cluster.size(QUEUE)).isEqualTo(mutant == Mutant.NONE ? 1 : 0);
    }

    @Test
    void evictsByRangeAgainOnceTheQueueIsDeleted() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.apply(QUEUE, SEND);
        cluster.evictByAge();
        assertThat(cluster.stored(cluster.rangeTombstone())).isNull();

        cluster.write(QUEUE, new Cell.Tombstone(cluster.version(Duration.ZERO)), cluster.replicas);
        cluster.world.run(Duration.ofSeconds(10));
        cluster.evictByAge();

        assertThat(cluster.stored(cluster.rangeTombstone())).isNotNull();
    }

    @Test
    void evictsOnlyQueuesWithTtlAndUnusedJavaQueues() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Key expiring = Key.of(CACHE, "{jobs}expiring");
        Key shared = Key.of(CACHE, "{jobs}shared");
        Key delayed = Key.of(CACHE, "{jobs}delayed");
        long tomorrow = cluster.client.clock().wallMillis() + Duration.ofDays(1).toMillis();
        cluster.write(expiring, new Cell.Live(cluster.version(OLD), tomorrow, queue()), cluster.replicas);
        cluster.write(shared, cluster.oldCell(emptyQueueOf("java", "worker-1")), cluster.replicas);
        cluster.write(QUEUE, cluster.oldCell(emptyQueueOf("java")), cluster.replicas);
        cluster.apply(
                delayed,
                ViewOperation.of(
                        Opcode.QUEUE_SEND_DELAYED, List.of(new ViewElement(new byte[0], new byte[1], 3_600_000))));

        cluster.evictByAge();

        assertThat(cluster.isStored(expiring)).isFalse();

        assertThat(cluster.isStored(QUEUE)).isFalse();
        assertThat(cluster.isStored(shared)).isTrue();
        assertThat(cluster.size(delayed)).isOne();
    }

    @Test
    void cacheFullOfQueuesRejectsMessagesUntilQueuesAreEmptied() {
        Cluster cluster = new Cluster(Mutant.NONE);
        List<Key> queues = IntStream.rangeClosed(0, MAX_ENTRIES)
                .mapToObj(n -> Key.of(CACHE, "{jobs}" + n))
                .toList();
        queues.forEach(queue -> cluster.write(queue, cluster.oldCell(queue()), cluster.replicas));
        cluster.world.run(Duration.ofSeconds(6));

        assertThat(cluster.attempt(QUEUE, SEND)).isEqualTo(new ClientReply.Failed(new Failure.CacheFull(CACHE)));
        queues.forEach(cluster::acknowledgeOne);
        cluster.world.run(Duration.ofSeconds(3));

        assertThat(cluster.attempt(QUEUE, SEND)).isInstanceOf(ClientReply.Elements.class);
    }

    @Test
    void evictsFewValuesWithoutRewritingManyQueues() {
        Cluster cluster = new Cluster(Mutant.NONE, 3, 1, Eviction.LRU, 100);
        IntStream.range(0, 90)
                .forEach(n -> cluster.write(Key.of(CACHE, "{jobs}" + n), cluster.oldCell(queue()), cluster.replicas));

        Key oldest = cluster.flood(11, cluster.replicas);
        cluster.world.run(Duration.ofSeconds(5));

        assertThat(cluster.isStored(oldest)).isFalse();
        assertThat(cluster.atomicOperations()).isBetween(1L, 9L);
    }

    /** Returns a stream with one message. */
    private static TypedValue queue() {
        EntryStream stream = newStream();
        stream.add(new StreamId(1, 0), List.of("body".getBytes(StandardCharsets.UTF_8), new byte[1]));
        return stream.encode();
    }

    private static TypedValue emptyQueueOf(String... consumers) {
        EntryStream stream = newStream();
        ConsumerGroup group = stream.createGroup("workers".getBytes(StandardCharsets.UTF_8), StreamId.MIN, 0);
        for (String consumer : consumers) {
            group.createConsumer(consumer.getBytes(StandardCharsets.UTF_8), 1);
        }
        return stream.encode();
    }

    private static EntryStream newStream() {
        return EntryStream.empty(
                new MemoryPages(TreeShape.DEFAULT, () -> CollectionId.read(ByteBuffer.allocate(CollectionId.BYTES))));
    }

    /** Nodes without anti-entropy that replicate all keys. The first replica of {@link #QUEUE} coordinates. */
    private static final class Cluster {
        private final Map<Long, Message> replies = new HashMap<>();
        private final Ring ring;
        private final List<NodeId> replicas;
        private final World world;
        private final ClientEnvironment client;
        private NodeId coordinator;
        private long lastId;

        Cluster(Mutant mutant) {
            this(mutant, 3, 1, Eviction.LRU, MAX_ENTRIES);
        }

        Cluster(Mutant mutant, int nodesPerRegion, int regions, Eviction eviction, int maxEntries) {
            // A region evicts on its own only if it also accepts writes on its own.
            Consistency write = regions == 1 ? Consistency.QUORUM : Consistency.LOCAL_QUORUM;
            CacheSettings cache = withSizeLimit(
                    new CacheSettings(CACHE, nodesPerRegion, Consistency.QUORUM, write, Durability.FSYNC, null),
                    new CacheSizeLimit(Long.MAX_VALUE, maxEntries, eviction));
            List<Member> members = IntStream.rangeClosed(1, nodesPerRegion * regions)
                    .mapToObj(n ->
                            new Member(new NodeId(n, n), "n" + n, "host" + n, 7000, "region" + n % regions, "zone", 1))
                    .toList();
            ring = RingPlanner.first(16, nodesPerRegion, members);
            replicas = ring.owners(ring.partitionOf(QUEUE.slot()));
            coordinator = replicas.getFirst();
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    node -> new MurmurProcess(node, mutant, SimulationProfile.HINTS_ALONE, null, Map.of(CACHE, cache)),
                    Transcript.NONE);
            members.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(ring);
            client = world.addClient(
                    new NodeId(9, 9), "client", (from, reply) -> replies.put(((Message.Reply) reply).id(), reply));
            world.startAll();
            world.run(Duration.ofSeconds(3));
        }

        /** Returns the replicas inside or outside the coordinator's region. */
        List<NodeId> replicasIn(boolean isLocal) {
            String region = ring.regionOf(replicas.getFirst());
            return replicas.stream()
                    .filter(node -> Objects.equals(region, ring.regionOf(node)) == isLocal)
                    .toList();
        }

        void restart() {
            replicas.forEach(world::crash);
            replicas.forEach(world::start);
            world.run(Duration.ofSeconds(3));
        }

        /** Overfills the queue's slot, and waits until eviction has passed everything that was written before. */
        void evictByAge() {
            world.run(Duration.ofSeconds(1));
            awaitEvictionOf(flood(2 * MAX_ENTRIES, replicas));
        }

        void awaitEvictionOf(Key key) {
            // Polling would count as use of the key.
            world.run(Duration.ofSeconds(3));
            assertThat(isStored(key)).isFalse();
        }

        /** Writes new values to the queue's slot on some replicas, and returns the first key. */
        Key flood(int count, List<NodeId> nodes) {
            List<Key> keys = new ArrayList<>();
            while (keys.size() < count) {
                keys.add(Key.of(CACHE, "{jobs}value-" + nextId()));
                write(
                        keys.getLast(),
                        new Cell.Live(version(Duration.ZERO), Cell.NEVER, TypedValue.string(new byte[1])),
                        nodes);
            }
            return keys.getFirst();
        }

        Key rangeTombstone() {
            int partition = ring.partitionOf(QUEUE.slot());
            return RangeTombstone.key(CACHE, ring.firstSlot(partition), ring.lastSlot(partition));
        }

        /** Asks replicas for their queues before an eviction, and verifies that they have none. */
        void listNoQueues(long cutoff, List<NodeId> nodes) {
            List<Integer> partitions = List.of(ring.partitionOf(QUEUE.slot()));
            for (NodeId node : nodes) {
                SyncRequest request = new SyncRequest.Heads(
                        nextId(),
                        ring.epoch(),
                        deadline(),
                        partitions,
                        CACHE,
                        QUEUE.slot(),
                        QUEUE.slot(),
                        null,
                        10,
                        0,
                        null,
                        KeyKind.ENTRY,
                        cutoff);
                assertThat(((SyncReply.HeadsReply) send(node, request)).heads()).isEmpty();
            }
        }

        Version version(Duration age) {
            world.run(Duration.ofMillis(1));
            return new Version(
                    Version.before(client.clock().wallMillis() - age.toMillis()).timestamp(), new NodeId(9, 9));
        }

        Cell.Live oldCell(TypedValue value) {
            return new Cell.Live(version(OLD), Cell.NEVER, value);
        }

        /** Writes a cell directly to some replicas, and returns their replies. */
        List<Message> write(Key key, Cell cell, List<NodeId> nodes) {
            List<Message> outcomes = nodes.stream()
                    .map(node -> send(node, new PeerRequest.Write(nextId(), ring.epoch(), deadline(), key, cell)))
                    .toList();
            assertThat(outcomes).doesNotHaveAnyElementsOfTypes(PeerReply.Refused.class);
            return outcomes;
        }

        private @Nullable Cell stored(Key key) {
            PeerRequest read = new PeerRequest.Read(nextId(), ring.epoch(), deadline(), key, false, false);
            return ((PeerReply.ReadReply) send(coordinator, read)).cell();
        }

        /** Returns whether the coordinator's replica has a value. */
        boolean isStored(Key key) {
            return Cell.visible(stored(key), client.clock().wallMillis()) != null;
        }

        long atomicOperations() {
            List<Long> counts = new ArrayList<>();
            replicas.forEach(node -> world.runInProcess(
                    node, process -> counts.add(((MurmurProcess) process).total(QuorumCounter.CHANGES))));
            assertThat(world.runUntil(() -> counts.size() == replicas.size(), TIMEOUT))
                    .isTrue();
            return counts.stream().mapToLong(Long::longValue).sum();
        }

        void acknowledgeOne(Key queue) {
            List<ViewElement> messages = apply(queue, RECEIVE).elements();
            assertThat(apply(queue, ViewOperation.of(Opcode.QUEUE_ACKNOWLEDGE, messages))
                            .number())
                    .isOne();
        }

        long size(Key queue) {
            return apply(queue, ViewOperation.of(Opcode.QUEUE_SIZE, List.of())).number();
        }

        ClientReply.Elements apply(Key queue, ViewOperation operation) {
            ClientReply.Result result = attempt(queue, operation);
            assertThat(result).isInstanceOf(ClientReply.Elements.class);
            return (ClientReply.Elements) result;
        }

        ClientReply.Result attempt(Key queue, ViewOperation operation) {
            return call(new ClientRequest.View(
                    nextId(), 0, deadline(), queue, operation, ClientRequest.TTL_NONE, Consistency.SERIAL, null));
        }

        ClientReply.Result call(ClientRequest request) {
            return ((ClientReply.One) send(coordinator, request)).result();
        }

        long nextId() {
            return ++lastId;
        }

        long deadline() {
            return client.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        private Message send(NodeId node, Message.Request request) {
            client.network().send(node, request);
            assertThat(world.runUntil(() -> replies.containsKey(request.id()), TIMEOUT))
                    .isTrue();
            return Objects.requireNonNull(replies.remove(request.id()));
        }
    }
}

package io.murmur.scenarios;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingChange.SetReplicas;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.RingSteps.Refused;
import io.murmur.peer.RingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Storage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Directed scenarios in which a replication factor changes. Most run without hints, which would hide errors. */
class ReplicationChangeTest {
    private static final List<NodeId> NODES =
            IntStream.rangeClosed(1, 5).mapToObj(i -> new NodeId(i, i)).toList();
    private static final String CACHE = "cache";
    private static final Key KEY = Key.of(CACHE, "key");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @ParameterizedTest
    @CsvSource({"NONE,cache,true", "NONE,,true", "SKIP_CATCH_UP,cache,false", "SKIP_CATCH_UP,,false"})
    void remainingReplicaFetchesWriteThatItMissed(Mutant mutant, @Nullable String cache, boolean isFound)
            throws Refused {
        Cluster cluster = new Cluster(mutant, 3);
        SetReplicas change = new SetReplicas(cache, 1);
        NodeId remaining = cluster.firstOwnerAfter(change);
        cluster.world.kill(remaining);
        cluster.put(cluster.outsider(), KEY, Consistency.QUORUM);

        cluster.request(change);
        cluster.world.start(remaining);
        cluster.awaitFactor(1);

        assertThat(cluster.isFound(KEY)).isEqualTo(isFound);
    }

    @Test
    void loweringWaitsForReplicaWithOnlyCopy() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        NodeId holder = cluster.owner(2);
        cluster.world.cut(Set.of(holder), Set.of(cluster.owner(0), cluster.owner(1)));
        cluster.put(holder, KEY, Consistency.ONE);
        cluster.world.crash(holder);

        cluster.request(new SetReplicas(CACHE, 1));
        cluster.world.run(Abandonment.DELAY);
        assertThat(cluster.isChanging()).isTrue();
        cluster.world.heal();
        cluster.world.start(holder);
        cluster.awaitFactor(1);

        assertThat(cluster.isFound(KEY)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"NONE,true", "IGNORE_NEXT_FACTOR,false"})
    void writeDuringChangeReachesReplicaThatHasAlreadyCaughtUp(Mutant mutant, boolean isFound) {
        Cluster cluster = new Cluster(mutant, 1);
        cluster.world.kill(cluster.owner(2));
        cluster.request(new SetReplicas(CACHE, 3));
        cluster.await(ring -> !RingSteps.pendingNodes(ring).contains(cluster.owner(1)));

        cluster.put(cluster.outsider(), KEY, Consistency.QUORUM);

        assertThat(cluster.stores(cluster.owner(1), KEY)).isEqualTo(isFound);
        cluster.world.start(cluster.owner(2));
        cluster.awaitFactor(3);
    }

    @ParameterizedTest
    @CsvSource({"NONE,true", "KEEP_FACTOR_ON_REROUTE,false"})
    void reroutedWriteUsesNewFactor(Mutant mutant, boolean isFound) {
        Cluster cluster = new Cluster(mutant, 1);
        Runnable unblock = cluster.world.blockRingUpdates(cluster.outsider());
        cluster.request(new SetReplicas(CACHE, 3));
        cluster.awaitFactor(3);

        cluster.world.after(Duration.ofMillis(100), unblock);
        cluster.put(cluster.outsider(), KEY, Consistency.QUORUM);
        cluster.world.kill(cluster.owner(0));

        assertThat(cluster.isFound(KEY)).isEqualTo(isFound);
    }

    @Test
    void raisingAgainDoesNotResurrectDeletedValue() {
        Cluster cluster = new Cluster(Mutant.NONE, 3, SimulationProfile.BRIEF);
        cluster.put(cluster.outsider(), KEY, Consistency.ALL);
        cluster.request(new SetReplicas(CACHE, 1));
        cluster.awaitFactor(1);
        cluster.world.kill(cluster.owner(2));
        cluster.send(cluster.outsider(), new ClientRequest.Delete(0, 0, cluster.deadline(), KEY, Consistency.ALL));
        cluster.world.start(cluster.owner(2));
        cluster.world.run(TIMEOUT);

        cluster.request(new SetReplicas(CACHE, 3));
        cluster.awaitFactor(3);
        cluster.world.kill(cluster.owner(0));

        assertThat(cluster.isFound(KEY)).isFalse();
    }

    @Test
    void raisingCopiesOnlyThatCacheAndSurvivesPowerFailureOfAllNodes() {
        Cluster cluster = new Cluster(Mutant.NONE, 1);
        Key other = Key.of("other", "key");
        cluster.put(cluster.outsider(), KEY, Consistency.QUORUM);
        cluster.put(cluster.outsider(), other, Consistency.QUORUM);

        cluster.request(new SetReplicas(CACHE, 3));
        NODES.forEach(cluster.world::crash);
        cluster.world.startAll();
        cluster.awaitFactor(3);

        assertThat(cluster.stores(cluster.owner(2), KEY)).isTrue();
        assertThat(cluster.stores(cluster.owner(2), other)).isFalse();
    }

    @Test
    void stalledChangeKeepsEvictingAndCanBeAborted() {
        Cluster cluster = new Cluster(Mutant.NONE, 3);
        SetReplicas change = new SetReplicas(CACHE, 2);
        cluster.world.kill(cluster.owner(2));
        cluster.request(change);
        List<Key> keys =
                IntStream.range(0, 40).mapToObj(i -> Key.of(CACHE, "key" + i)).toList();

        keys.forEach(key -> cluster.put(cluster.outsider(), key, Consistency.QUORUM));
        cluster.world.run(Abandonment.DELAY);

        assertThat(keys.stream().filter(cluster::isFound)).hasSizeBetween(1, Cluster.MAX_ENTRIES);
        assertThat(cluster.isChanging()).isTrue();
        cluster.request(new RingChange.Abort(change.subject()));
        cluster.awaitFactor(3);
    }

    /** Five nodes with one partition, which three of them own. */
    private static final class Cluster {
        private static final int MAX_ENTRIES = 10;

        private final Queue<ClientReply.Result> results = new ArrayDeque<>();
        private final World world;
        private final ClientEnvironment client;
        private final Ring first;
        private long lastId;

        Cluster(Mutant mutant, int replicas) {
            this(mutant, replicas, SimulationProfile.ROUNDS_ALONE);
        }

        Cluster(Mutant mutant, int replicas, SimulationProfile profile) {
            CacheSettings cache = withSizeLimit(
                    CacheSettings.named(CACHE).withReplicas(replicas),
                    new CacheSizeLimit(Long.MAX_VALUE, MAX_ENTRIES, CacheSizeLimit.Eviction.LRU));
            Map<String, CacheSettings> caches = Map.of(CACHE, cache, "other", cache.withName("other"));
            world = new World(
                    1,
                    WorldSettings.DEFAULT,
                    node -> new MurmurProcess(node, mutant, profile, plan(node.id()), caches),
                    Transcript.NONE);
            NODES.forEach(node -> world.addNode(node, "n" + node.low()));
            client = world.addClient(new NodeId(9, 9), "client", (from, message) -> {
                if (message instanceof ClientReply.One reply) {
                    results.add(reply.result());
                }
            });
            world.startAll();
            assertThat(world.runUntil(() -> NODES.stream().map(world::ringOf).allMatch(Objects::nonNull), TIMEOUT))
                    .isTrue();
            first = Objects.requireNonNull(world.newestRing());
            world.run(Duration.ofSeconds(2));
        }

        private static ChangeScenario.Plan plan(NodeId id) {
            Member self = new Member(id, "n" + id.low(), "host" + id.low(), 7000, "region", "zone", 1);
            return new ChangeScenario.Plan(self, NODES.subList(0, 1), NODES.size(), 1, 3, null);
        }

        NodeId owner(int position) {
            return first.owners(0).get(position);
        }

        NodeId outsider() {
            return first.fallbackNodes(0).getFirst();
        }

        NodeId firstOwnerAfter(SetReplicas change) throws Refused {
            return RingSteps.start(first, change).nextOwners(0).getFirst();
        }

        void request(RingChange change) {
            long epoch = Objects.requireNonNull(world.newestRing()).epoch();
            client.network().send(first.fallbackNodes(0).getLast(), new RingMessage.Change(++lastId, change));
            await(ring -> ring.epoch() > epoch);
        }

        boolean isChanging() {
            return Objects.requireNonNull(world.newestRing()).transition() != null;
        }

        void awaitFactor(int replicas) {
            await(ring ->
                    ring.transition() == null && ring.replication(CACHE, 0).current() == replicas);
        }

        void await(Predicate<Ring> condition) {
            assertThat(world.runUntil(
                            () -> Optional.ofNullable(world.newestRing())
                                    .filter(condition)
                                    .isPresent(),
                            TIMEOUT))
                    .isTrue();
        }

        long deadline() {
            return client.clock().monotonicNanos() + TIMEOUT.toNanos();
        }

        void put(NodeId coordinator, Key key, Consistency level) {
            send(
                    coordinator,
                    new ClientRequest.Put(
                            ++lastId,
                            0,
                            deadline(),
                            key,
                            TypedValue.string(new byte[1]),
                            ClientRequest.TTL_NONE,
                            level));
        }

        boolean isFound(Key key) {
            return ((ClientReply.Value) send(
                                    outsider(),
                                    new ClientRequest.Get(++lastId, 0, deadline(), key, Consistency.QUORUM)))
                            .cell()
                    != null;
        }

        boolean stores(NodeId node, Key key) {
            List<Storage.ReadOutcome> outcomes = new ArrayList<>();
            world.runInProcess(
                    node,
                    process -> Objects.requireNonNull(process.replica())
                            .storages()
                            .getFirst()
                            .read(key, outcomes::add));
            assertThat(world.runUntil(() -> !outcomes.isEmpty(), TIMEOUT)).isTrue();
            return ((Storage.ReadOutcome.Found) outcomes.getFirst()).cell() instanceof Cell.Live;
        }

        ClientReply.Result send(NodeId node, ClientRequest request) {
            client.network().send(node, request);
            assertThat(world.runUntil(() -> !results.isEmpty(), TIMEOUT)).isTrue();
            assertThat(world.violations()).isEmpty();
            assertThat(results.peek()).isNotInstanceOf(ClientReply.Failed.class);
            return results.remove();
        }
    }
}

package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.engine.Engine;
import io.murmur.model.CacheRange;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.ClientEnvironment;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a former owner removes its data, that no write is lost, and that a returning partition revives none. */
@Tag("slow")
class CleanupTest {

    private static final List<NodeId> NODES =
            IntStream.rangeClosed(1, 4).mapToObj(i -> new NodeId(i, i)).toList();
    private static final NodeId SEED = NODES.get(0);

    /** Shares its zone with the joining node, and so hands over half of its partitions. */
    private static final NodeId FORMER = NODES.get(2);

    private static final NodeId JOINING = NODES.get(3);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration UNTIL_PURGED = Duration.ofSeconds(45);
    private static final List<Key> KEYS = IntStream.range(0, 24)
            .mapToObj(i -> Key.of(ClusterScenario.CACHE.name(), i + "-key"))
            .toList();

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_HANDOVER"})
    void handsOverWritesThatOnlyTheFormerOwnerHas(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, SimulationProfile.ROUNDS_ALONE);
        // Enough keys for several pages in each partition.
        List<Key> keys = IntStream.range(0, 140)
                .mapToObj(i -> Key.of(ClusterScenario.CACHE.name(), i + "-key"))
                .toList();
        keys.forEach(key -> cluster.put(SEED, key, 1, Consistency.ALL));
        cluster.canShareCells = false;
        keys.stream().skip(70).forEach(key -> cluster.put(FORMER, key, 2, Consistency.ONE));
        cluster.join();
        cluster.world.crash(FORMER);
        cluster.canShareCells = true;
        cluster.world.start(FORMER);
        cluster.awaitCleanup();

        assertThat(cluster.values(cluster.moved(keys.subList(70, 140)))).containsOnly(mutant == Mutant.NONE ? 2 : 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "HAND_OVER_OLD_CELLS"})
    void doesNotHandOverWritesFromBeforeThePurgeBoundary(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, SimulationProfile.BRIEF);
        cluster.canShareCells = false;
        KEYS.forEach(key -> cluster.put(FORMER, key, 2, Consistency.ONE));
        cluster.join();
        cluster.world.crash(FORMER);
        cluster.world.run(UNTIL_PURGED);
        cluster.canShareCells = true;
        cluster.world.start(FORMER);
        cluster.awaitCleanup();

        assertThat(cluster.values(cluster.moved(KEYS))).containsOnly(mutant == Mutant.NONE ? 1 : 2);
    }

    @Test
    void returningPartitionIsCopiedAgain() {
        Cluster cluster = new Cluster(Mutant.NONE, SimulationProfile.LONG);
        cluster.join();
        cluster.awaitCleanup();
        cluster.leave();

        assertThat(cluster.storedValues()).containsAll(KEYS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "CONTINUE_CLEANUP_AFTER_RETURN"})
    void returningPartitionStopsTheRemoval(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, SimulationProfile.HINTS_ALONE);
        cluster.join();
        cluster.await(() -> cluster.former().cleanup().pendingPartitions() > 0);
        // The removal waits until the commit log has been deleted.
        cluster.canDeleteLog = false;
        cluster.world.run(Duration.ofSeconds(5));
        cluster.leave();
        cluster.canDeleteLog = true;
        cluster.world.run(Duration.ofSeconds(5));

        assertThat(cluster.storedValues().containsAll(KEYS)).isEqualTo(mutant == Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void halfRemovedPartitionRevivesNothing(boolean areTombstonesPurged) {
        Cluster cluster =
                new Cluster(Mutant.NONE, areTombstonesPurged ? SimulationProfile.BRIEF : SimulationProfile.LONG);
        List<Key> deleted = cluster.crashWithValuesButNoTombstones();
        cluster.world.run(UNTIL_PURGED);
        cluster.startLeave();
        cluster.world.start(FORMER);
        assertThat(cluster.storedValues()).as("values without their tombstones").containsAnyElementsOf(deleted);
        cluster.awaitMembers(3);

        assertThat(cluster.storedValues()).doesNotContainAnyElementsOf(deleted);
        cluster.world.crash(FORMER);
        cluster.world.start(FORMER);
        cluster.world.run(Duration.ofSeconds(5));
        assertThat(cluster.values(deleted)).containsOnly(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_CLEANUP"})
    void loweringTheFactorOfACacheRemovesOnlyThatCache(Mutant mutant) {
        Cluster cluster = new Cluster(mutant, SimulationProfile.LONG);
        String cache = ClusterScenario.SMALL.name();
        List<Key> keys = KEYS.stream().map(key -> new Key(cache, key.bytes())).toList();
        cluster.request(new RingChange.SetReplicas(cache, 3));
        cluster.world.run(Duration.ofSeconds(30));
        keys.forEach(key -> cluster.put(SEED, key, 2, Consistency.ALL));
        cluster.request(new RingChange.SetReplicas(cache, 1));
        cluster.await(() -> cluster.former().cleanup().pendingPartitions() > 0);
        cluster.world.run(Duration.ofSeconds(5));

        Ring ring = Objects.requireNonNull(cluster.world.newestRing());
        List<Key> expected = new ArrayList<>(KEYS);
        keys.stream()
                .filter(key -> mutant != Mutant.NONE || ring.isOwner(FORMER, ring.partitionOf(key.slot()), 1))
                .forEach(expected::add);
        assertThat(cluster.storedValues()).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(cluster.values(keys)).containsOnly(2);
    }

    @Test
    void systemCacheFollowsTheFactorOfItsParent() {
        Cluster cluster = new Cluster(Mutant.NONE, SimulationProfile.LONG);
        String parent = ClusterScenario.SMALL.name();
        List<Key> keys = cluster.putInSystemCache(SEED, parent, Consistency.ALL);

        cluster.request(new RingChange.SetReplicas(parent, 3));
        cluster.world.run(Duration.ofSeconds(30));
        assertThat(cluster.storedValues()).containsAll(keys);

        cluster.request(new RingChange.SetReplicas(parent, 1));
        cluster.await(() -> cluster.former().cleanup().pendingPartitions() > 0);
        cluster.world.run(Duration.ofSeconds(5));
        Ring ring = Objects.requireNonNull(cluster.world.newestRing());
        List<Key> stored = cluster.storedValues();
        assertThat(keys).allMatch(key -> stored.contains(key) == ring.isOwner(FORMER, ring.partitionOf(key.slot()), 1));
    }

    @Test
    void handsOverSystemCacheWrites() {
        Cluster cluster = new Cluster(Mutant.NONE, SimulationProfile.ROUNDS_ALONE);
        cluster.canShareCells = false;
        List<Key> keys = cluster.putInSystemCache(FORMER, ClusterScenario.CACHE.name(), Consistency.ONE);
        cluster.join();
        cluster.world.crash(FORMER);
        cluster.canShareCells = true;
        cluster.world.start(FORMER);

        cluster.awaitCleanup();

        assertThat(cluster.moved(keys))
                .isNotEmpty()
                .map(key -> cluster.call(SEED, deadline -> new ClientRequest.Get(0, 0, deadline, key, Consistency.ALL)))
                .allMatch(result -> result instanceof ClientReply.Value value && value.cell() != null);
    }

    @Test
    void continuesAfterCrash() {
        Cluster cluster = new Cluster(Mutant.NONE, SimulationProfile.LONG);
        List<Key> deleted = cluster.crashWithValuesButNoTombstones();
        cluster.world.start(FORMER);
        cluster.awaitCleanup();

        assertThat(cluster.values(deleted)).containsOnly(0);
    }

    @Test
    void abortedChangeRemovesOnlyTheCopies() {
        Cluster cluster = new Cluster(Mutant.NONE, SimulationProfile.LONG);
        cluster.join();
        cluster.awaitCleanup();
        // Without these sources, the catch-up cannot finish.
        cluster.world.cut(Set.of(FORMER), Set.of(NODES.get(1), JOINING));
        cluster.startLeave();
        cluster.world.run(Duration.ofSeconds(30));
        assertThat(cluster.storedValues()).containsAnyElementsOf(cluster.moved(KEYS));
        cluster.request(new RingChange.Abort(JOINING));
        cluster.awaitCleanup();
        cluster.world.heal();
        cluster.world.run(Duration.ofSeconds(5));

        assertThat(cluster.values(KEYS)).containsOnly(1);
    }

    /** Three nodes on which all {@link #KEYS} have the value 1, and a fourth that can join. */
    private static final class Cluster {
        private final Queue<ClientReply.One> replies = new ArrayDeque<>();
        private final World world;
        private final ClientEnvironment client;
        private @Nullable Engine former;
        private boolean canDeleteLog = true;
        private boolean canShareCells = true;
        private int deletedTables;
        private long lastId;

        Cluster(Mutant mutant, SimulationProfile profile) {
            world = new World(1, WorldSettings.DEFAULT, node -> start(node, mutant, profile), Transcript.NONE);
            NODES.subList(0, 3).forEach(node -> world.addNode(node, "n" + node.low()));
            world.addSpare(JOINING, "n4");
            client = world.addClient(new NodeId(9, 9), "client", (from, message) -> {
                if (message instanceof ClientReply.One reply) {
                    replies.add(reply);
                }
            });
            world.startAll();
            awaitMembers(3);
            KEYS.forEach(key -> put(SEED, key, 1, Consistency.ALL));
        }

        private MurmurProcess start(NodeEnvironment node, Mutant mutant, SimulationProfile profile) throws IOException {
            long number = node.id().low();
            Member self =
                    new Member(node.id(), "n" + number, "host" + number, 7000, "region", "z" + Math.min(number, 3), 1);
            ChangeScenario.Plan plan = new ChangeScenario.Plan(self, List.of(SEED), 3, 4, 3, null);
            if (!node.id().equals(FORMER)) {
                return new MurmurProcess(node, mutant, profile, plan, ClusterScenario.CACHES);
            }
            Disk disk = new ForwardingDisk(node.disk()) {
                @Override
                public void delete(String name) throws IOException {
                    failIfInLog(name);
                    deletedTables += list("tables").contains(name) ? 1 : 0;
                    super.delete(name);
                }

                @Override
                public void rename(String from, String to) throws IOException {
                    if (from.endsWith(".log")) {
                        failIfInLog(from);
                    }
                    super.rename(from, to);
                }

                private void failIfInLog(String name) throws IOException {
                    if (list("log").contains(name) && !canDeleteLog) {
                        throw new IOException("injected failure");
                    }
                }
            };
            MurmurProcess process = new MurmurProcess(
                    node.withDisk(disk).withNetwork((to, message) -> filter(node, to, message)),
                    mutant,
                    profile,
                    plan,
                    ClusterScenario.CACHES);
            former = process.engine();
            return process;
        }

        Engine former() {
            return Objects.requireNonNull(former);
        }

        /** Keeps the former owner's cells from other nodes, but lets it take part in ring changes. */
        private void filter(NodeEnvironment node, NodeId to, Message message) {
            boolean isWrite =
                    Envelopes.parts(message).getFirst() instanceof PeerRequest || message instanceof SyncRequest.Push;
            if (!canShareCells && message instanceof SyncReply reply) {
                Failure failure = new Failure.StorageFailed("injected failure", Failure.Effect.NONE);
                node.network().send(to, new SyncReply.Refused(reply.id(), reply.epoch(), failure));
            } else if (canShareCells || !isWrite) {
                node.network().send(to, message);
            }
        }

        void join() {
            world.start(JOINING);
            awaitMembers(4);
        }

        void startLeave() {
            request(new RingChange.Leave(JOINING));
            await(() -> Objects.requireNonNull(world.newestRing()).transition() != null);
        }

        void leave() {
            startLeave();
            awaitMembers(3);
        }

        void request(RingChange change) {
            client.network().send(SEED, new RingMessage.Change(++lastId, change));
        }

        /** Deletes a moved key, and crashes the former owner when it has removed only the tombstone. Returns the key. */
        List<Key> crashWithValuesButNoTombstones() {
            join();
            Key key = moved(KEYS).getFirst();
            // The tombstone gets the smallest SSTable, which is rewritten first.
            List<List<CacheRange>> flushed = new ArrayList<>();
            world.runInProcess(
                    FORMER, process -> former().store().remover().findStored(cache -> List.of(), flushed::add));
            await(() -> !flushed.isEmpty());
            ClientReply.Result deleted =
                    send(SEED, new ClientRequest.Delete(++lastId, 0, deadline(), key, Consistency.ALL));
            Cell tombstone = new Cell.Tombstone(((ClientReply.Written) deleted).version());
            world.runInProcess(
                    FORMER,
                    process -> former().store()
                            .shard(former().shardOf(key).index())
                            .write(key, tombstone, Durability.FSYNC, outcome -> {}));
            await(() -> former().cleanup().pendingPartitions() > 0);
            deletedTables = 0;
            await(() -> deletedTables > 0);
            world.crash(FORMER);
            return List.of(key);
        }

        List<Key> moved(List<Key> keys) {
            Ring ring = Objects.requireNonNull(world.newestRing());
            return keys.stream()
                    .filter(key -> !ring.owners(ring.partitionOf(key.slot())).contains(FORMER))
                    .toList();
        }

        void awaitMembers(int count) {
            await(() -> NODES.subList(0, count).stream()
                    .filter(world::isUp)
                    .map(world::ringOf)
                    .allMatch(ring -> ring != null && ring.members().size() == count));
        }

        void awaitCleanup() {
            await(() -> world.isUp(FORMER) && former().cleanup().pendingPartitions() > 0);
            await(() -> former().cleanup().pendingPartitions() == 0);
            assertThat(storedValues()).isNotEmpty().doesNotContainAnyElementsOf(moved(KEYS));
        }

        void await(BooleanSupplier condition) {
            boolean isMet = world.runUntil(condition, TIMEOUT);
            assertThat(world.violations()).isEmpty();
            assertThat(isMet).isTrue();
        }

        /** Returns the keys for which the former owner's storage has a value. */
        List<Key> storedValues() {
            List<ScanOutcome> pages = new ArrayList<>();
            world.runInProcess(
                    FORMER,
                    process -> Objects.requireNonNull(process.replica())
                            .storages()
                            .forEach(storage -> storage.scan(0, Slots.COUNT - 1, null, 1_000, pages::add)));
            await(() -> pages.size() == former().shards().size());
            return pages.stream()
                    .flatMap(page -> ((ScanOutcome.CellPage) page).entries().stream())
                    .filter(entry -> entry.cell() instanceof Cell.Live)
                    .map(KeyedCell::key)
                    .toList();
        }

        void put(NodeId node, Key key, int value, Consistency level) {
            byte[] bytes = {(byte) value};
            assertThat(send(
                            node,
                            new ClientRequest.Put(
                                    ++lastId,
                                    0,
                                    deadline(),
                                    key,
                                    TypedValue.string(bytes),
                                    ClientRequest.TTL_NONE,
                                    level)))
                    .isInstanceOf(ClientReply.Written.class);
        }

        /** Reads the keys from all replicas. An absent key has the value 0. */
        List<Integer> values(List<Key> keys) {
            return keys.stream()
                    .map(key -> {
                        ClientReply.Result read =
                                send(SEED, new ClientRequest.Get(++lastId, 0, deadline(), key, Consistency.ALL));
                        Cell.Live cell = ((ClientReply.Value) read).cell();
                        return cell == null ? 0 : (int) cell.bytes()[0];
                    })
                    .toList();
        }

        List<Key> putInSystemCache(NodeId node, String parent, Consistency level) {
            List<Key> keys = KEYS.stream()
                    .map(key -> new Key(SystemCache.of(parent), key.bytes()))
                    .toList();
            for (Key key : keys) {
                assertThat(call(
                                node,
                                deadline -> new ClientRequest.Put(
                                        0, 0, deadline, key, TypedValue.string(new byte[1]), 0, level)))
                        .isInstanceOf(ClientReply.Written.class);
            }
            return keys;
        }

        /** Runs a request inside a node, where it may name a system cache. */
        ClientReply.Result call(NodeId node, LongFunction<ClientRequest> withDeadline) {
            world.runInProcess(node, process -> {
                Engine engine = ((MurmurProcess) process).engine();
                long now = engine.clock().monotonicNanos();
                ClientRequest request = withDeadline.apply(now + TIMEOUT.toNanos());
                engine.call(request, now, Runnable::run, reply -> replies.add((ClientReply.One) reply));
            });
            await(() -> !replies.isEmpty());
            return replies.remove().result();
        }

        private long deadline() {
            return client.clock().monotonicNanos() + Duration.ofSeconds(5).toNanos();
        }

        private ClientReply.Result send(NodeId node, ClientRequest request) {
            client.network().send(node, request);
            await(() -> !replies.isEmpty());
            return replies.remove().result();
        }
    }
}

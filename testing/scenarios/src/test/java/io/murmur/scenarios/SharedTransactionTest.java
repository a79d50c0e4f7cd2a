package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.TransactionMessage.Changes;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.cluster.message.TransactionMessage.Offer;
import io.murmur.cluster.message.TransactionMessage.Outcome;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.QuorumShard;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies transactions that contending coordinators share. Clients of all nodes increment the same two counters. */
class SharedTransactionTest {

    private static final List<Member> MEMBERS = IntStream.rangeClosed(1, 3)
            .mapToObj(n -> new Member(new NodeId(n, n), "node" + n, "host" + n, 7000, "region", "zone", 1))
            .toList();
    private static final Ring RING = RingPlanner.first(16, 3, MEMBERS);
    private static final String CACHE = ClusterScenario.CACHE.name();
    private static final List<Key> KEYS = List.of(Key.of(CACHE, "{a}1"), Key.of(CACHE, "{a}2"));
    private static final List<NodeId> REPLICAS =
            RING.owners(RING.partitionOf(KEYS.getFirst().slot()), 3);
    private static final NodeId HOST = REPLICAS.getFirst();
    private static final NodeId GUEST = REPLICAS.getLast();
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    enum Fault {
        LOST_JOIN,
        LOST_OFFER,
        LOST_CHANGES,
        LOST_OUTCOME,
        DUPLICATE_JOIN,
        HOST_KILLED_BEFORE_OFFER,
        HOST_KILLED_BEFORE_COMMIT,
        HOST_KILLED_AFTER_COMMIT,
        HOST_FROZEN,
        HOST_ISOLATED,
        HOST_RECEIVES_NOTHING,
        GUEST_FROZEN
    }

    @Test
    void contendingNodesShareTransactions() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.transactions.clear();
        cluster.world.run(Duration.ofMillis(200));
        assertThat(cluster.transactions.values())
                .filteredOn(nodes -> nodes.size() == 3)
                .hasSizeGreaterThan(cluster.transactions.size() / 2);
        assertThat(cluster.isExact()).isTrue();
    }

    @Test
    void guestRunsItsOwnTransactionsWhenContentionEnds() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.loaded.retainAll(Set.of(GUEST));
        cluster.transactions.clear();
        cluster.await(() ->
                cluster.transactions.keySet().stream().anyMatch(id -> id.node().equals(GUEST)));
        assertThat(cluster.isExact()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void everyRequestSucceedsExactlyOnce(Fault fault) {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.inject(fault);
        assertThat(cluster.isExact()).isTrue();
        assertThat(cluster.failures).isEmpty();
    }

    /** No guest has sent changes, so none aborts the transaction when it stops waiting for the host after 250 ms. */
    @Test
    void guestsDoNotWaitAgainForTheLocksOfFailedHost() {
        for (int seed = 1; seed <= 8; seed++) {
            assertResumes(new Cluster(Mutant.NONE, seed), Fault.HOST_KILLED_BEFORE_OFFER, Duration.ofMillis(400));
        }
    }

    /** The guests must first abort or finish the host's transaction. This takes up to 480 ms in 20 seeds. */
    @ParameterizedTest
    @EnumSource(names = {"HOST_KILLED_BEFORE_COMMIT", "HOST_KILLED_AFTER_COMMIT"})
    void guestsResumeAfterHostFailsDuringCommit(Fault fault) {
        assertResumes(new Cluster(Mutant.NONE), fault, Duration.ofMillis(600));
    }

    private static void assertResumes(Cluster cluster, Fault fault, Duration limit) {
        cluster.inject(fault);
        cluster.transactions.clear();
        assertThat(cluster.world.runUntil(
                        () -> cluster.transactions.keySet().stream()
                                .anyMatch(id -> !id.node().equals(HOST)),
                        limit))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "GUEST_ASSUMES_ABORT, LOST_OUTCOME",
        "GUEST_ASSUMES_COMMIT, LOST_CHANGES",
        "HOST_OFFERS_TRANSACTION_TWICE, LOST_CHANGES",
        "GUEST_ACCEPTS_ANY_OUTCOME, DUPLICATE_JOIN"
    })
    void mutantMiscounts(Mutant mutant, Fault fault) {
        Cluster cluster = new Cluster(mutant);
        cluster.inject(fault);
        assertThat(cluster.isExact()).isFalse();
    }

    @Test
    void guestReturnsToHostAfterTimeout() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.intercept(Join.class);
        cluster.world.run(Duration.ofMillis(900));
        cluster.transactions.clear();
        cluster.world.run(Duration.ofMillis(100));
        assertThat(cluster.transactions.values()).anyMatch(nodes -> nodes.size() == 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "TREAT_MISSING_RECEIPT_AS_OLD"})
    void outcomeIsUnknownWithoutReceipt(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        cluster.inject(Fault.LOST_OUTCOME);
        cluster.loaded.clear();
        cluster.world.run(Duration.ofMillis(100));
        cluster.overwrite(Key.inSlot(CACHE, KeyKind.DECISION, KEYS.getFirst().slot(), "group of " + HOST), 0);
        cluster.finish();
        if (mutant == Mutant.NONE) {
            assertThat(cluster.failures).isNotEmpty().allMatch(failure -> failure.effect() == Failure.Effect.UNKNOWN);
        } else {
            assertThat(cluster.failures).isEmpty();
            assertThat(cluster.isExact()).isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "HOST_IGNORES_LOST_LOCK"})
    void requestSeesPlainWriteThatReplacedTheLock(Mutant mutant) {
        Cluster cluster = new Cluster(mutant);
        Offer delayed = cluster.intercept(Offer.class);
        assertThat(cluster.overwrite(KEYS.getLast(), 1_000_000)).isInstanceOf(ClientReply.Written.class);
        List<Integer> seen = new ArrayList<>();
        cluster.increment(GUEST, seen::add);
        cluster.increment(HOST, seen::add);
        cluster.deliver(HOST, GUEST, delayed);
        cluster.finish();
        assertThat(seen).hasSize(2);
        assertThat(seen.stream().allMatch(count -> count >= 1_000_000)).isEqualTo(mutant == Mutant.NONE);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "SKIP_TRANSACTION_FENCE"})
    void fencedHostCannotCommit(Mutant mutant) {
        // The host's commit races with the guests, so only about half of the schedules need the fence.
        assertThat(IntStream.rangeClosed(1, 8).allMatch(seed -> isExactAfterLateCommit(new Cluster(mutant, seed))))
                .isEqualTo(mutant == Mutant.NONE);
    }

    private static boolean isExactAfterLateCommit(Cluster cluster) {
        Predicate<Message> isCommit = message ->
                message instanceof PeerRequest.Accept accept && Mutant.decidedTransaction(accept.cell()) != null;
        cluster.deliver(GUEST, HOST, cluster.intercept(Changes.class));
        Runnable heal = cluster.world.cut(Set.of(HOST), Set.of(REPLICAS.get(1)));
        cluster.intercept(isCommit);
        cluster.world.stall(HOST, Duration.ofMillis(600));
        cluster.world.after(Duration.ofMillis(100), heal);
        return cluster.isExact();
    }

    /** A transaction takes longer than a guest waits for a silent host. A disk factor of 1 means up to 2 ms. */
    @ParameterizedTest
    @CsvSource({"70, 10", "1, 60"})
    void slowClusterFailsNoRequest(int maxDelayMillis, int diskFactor) {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.slowDown(maxDelayMillis, diskFactor);
        cluster.addClients(4);
        cluster.world.run(Duration.ofSeconds(4));
        assertThat(cluster.failures).isEmpty();
        assertThat(cluster.isExact()).isTrue();
    }

    @Test
    void abandonedLockIsRemovedAlthoughLocalReplicaHasOlderLock() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.finish();
        Key key = Key.of(CACHE, "{a}3");
        long timestamp = cluster.transactions.keySet().iterator().next().timestamp();
        for (NodeId node : REPLICAS) {
            Version id = new Version(node.equals(GUEST) ? timestamp : timestamp + 1, new NodeId(9, 9));
            Cell lock = new Cell.Live(id, Cell.NEVER, new TransactionLock(id, null, null).value());
            cluster.onShard(
                    node,
                    (shard, deadline) -> shard.receive(
                            node.equals(HOST) ? GUEST : HOST,
                            new PeerRequest.Write(0, RING.epoch(), deadline, key, lock)));
        }
        cluster.world.run(Duration.ofMillis(20));
        List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
        UpdateFunction<Boolean> delete = (current, now) -> new UpdateFunction.Update.Remove<>(true);
        cluster.onShard(GUEST, (shard, deadline) -> shard.update(key, deadline, delete, outcomes::add));
        cluster.world.run(Duration.ofSeconds(1));
        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
    }

    @Test
    void guestGetsOneOfferPerTransaction() {
        Cluster cluster = new Cluster(Mutant.NONE);
        Join join = cluster.intercept(Join.class);
        cluster.deliver(GUEST, HOST, join);
        Offer first = cluster.intercept(Offer.class);
        cluster.deliver(GUEST, HOST, join);
        cluster.deliver(HOST, GUEST, first);
        assertThat(cluster.intercept(Offer.class).transactionId()).isNotEqualTo(first.transactionId());
    }

    @Test
    void guestCommitsLargeValuesItself() {
        Cluster cluster = new Cluster(Mutant.NONE);
        cluster.loaded.clear();
        cluster.valueBytes = 140_000;
        cluster.transactions.clear();
        cluster.increment(GUEST, count -> {});
        assertThat(cluster.isExact()).isTrue();
        assertThat(cluster.failures).isEmpty();
        assertThat(cluster.transactions.keySet()).anyMatch(id -> id.node().equals(GUEST));
    }

    /** Three nodes under load, which have started to share transactions. */
    private static final class Cluster {
        private final World world;
        private final Set<NodeId> loaded = new HashSet<>(REPLICAS);
        private final List<Integer> counts = new ArrayList<>();
        private final List<Failure> failures = new ArrayList<>();
        private final List<NodeId> inFlight = new ArrayList<>();

        /** The nodes whose requests each transaction has committed. */
        private final Map<Version, Set<NodeId>> transactions = new HashMap<>();

        private Predicate<Message> isDropped = message -> false;

        /** Whether messages to the host are lost. Unlike a cut, this is invisible to the failure detector. */
        private boolean isHostDeaf;

        private int valueBytes = Integer.BYTES;

        Cluster(Mutant mutant) {
            this(mutant, 1);
        }

        Cluster(Mutant mutant, long seed) {
            world = new World(seed, WorldSettings.DEFAULT, environment -> start(environment, mutant), Transcript.NONE);
            MEMBERS.forEach(member -> world.addNode(member.id(), member.name()));
            world.publish(RING);
            world.startAll();
            world.run(Duration.ofSeconds(1));
            addClients(1);
            await(() -> transactions.values().stream().anyMatch(nodes -> nodes.size() == 3));
        }

        void addClients(int perNode) {
            for (int client = 0; client < perNode; client++) {
                REPLICAS.forEach(this::runClient);
            }
        }

        void slowDown(int maxDelayMillis, int diskFactor) {
            world.conditions(world.conditions().withDelays(maxDelayMillis * 1_000L, 0, 1_000_000));
            REPLICAS.forEach(node -> world.slowDisk(node, diskFactor));
        }

        private MurmurProcess start(NodeEnvironment environment, Mutant mutant) throws IOException {
            NodeEnvironment lossy = environment.withNetwork((to, message) -> {
                if (isHostDeaf && to.equals(HOST)) {
                    return;
                }
                boolean isOfGuest = to.equals(GUEST) || environment.id().equals(GUEST);
                if (!isOfGuest || !isDropped.test(message)) {
                    environment.network().send(to, message);
                }
            });
            return new MurmurProcess(
                    lossy, mutant, SimulationProfile.BRIEF, null, SimulationProfile.BRIEF.caches(mutant));
        }

        void inject(Fault fault) {
            // The host's own clients cannot learn their outcome if it fails.
            loaded.remove(HOST);
            await(() -> !inFlight.contains(HOST));
            switch (fault) {
                case LOST_JOIN -> intercept(Join.class);
                case LOST_OFFER -> intercept(Offer.class);
                case LOST_CHANGES -> {
                    intercept(Changes.class);
                    interceptOutcome(Verdict.ABORTED);
                }
                case LOST_OUTCOME -> interceptOutcome(Verdict.COMMITTED);
                case DUPLICATE_JOIN -> {
                    long id = interceptOutcome(Verdict.COMMITTED).id();
                    onShard(
                            HOST,
                            (shard, deadline) ->
                                    shard.receive(GUEST, new Join(id, RING.epoch(), deadline, KEYS, false, false)));
                }
                case HOST_KILLED_BEFORE_OFFER -> {
                    intercept(Offer.class);
                    world.lose(HOST);
                }
                case HOST_KILLED_BEFORE_COMMIT -> {
                    intercept(Changes.class);
                    world.lose(HOST);
                }
                case HOST_KILLED_AFTER_COMMIT -> {
                    interceptOutcome(Verdict.COMMITTED);
                    world.lose(HOST);
                }
                case HOST_FROZEN -> {
                    deliver(GUEST, HOST, intercept(Changes.class));
                    world.run(Duration.ofNanos(200_000));
                    world.stall(HOST, Duration.ofMillis(600));
                }
                case HOST_ISOLATED -> {
                    deliver(GUEST, HOST, intercept(Changes.class));
                    world.after(Duration.ofMillis(600), world.cut(Set.of(HOST), Set.copyOf(REPLICAS.subList(1, 3))));
                }
                case HOST_RECEIVES_NOTHING -> {
                    deliver(GUEST, HOST, intercept(Changes.class));
                    isHostDeaf = true;
                }
                case GUEST_FROZEN -> {
                    Offer offer = intercept(Offer.class);
                    world.stall(GUEST, Duration.ofMillis(600));
                    deliver(HOST, GUEST, offer);
                }
            }
        }

        private Outcome interceptOutcome(Verdict verdict) {
            return (Outcome) intercept(message -> message instanceof Outcome outcome && outcome.verdict() == verdict);
        }

        <M> M intercept(Class<M> type) {
            return type.cast(intercept(type::isInstance));
        }

        /** Runs until a matching message is sent from or to the guest, and returns it instead of delivering it. */
        private Message intercept(Predicate<Message> filter) {
            List<Message> dropped = new ArrayList<>();
            isDropped = message -> dropped.isEmpty() && filter.test(message) && dropped.add(message);
            await(() -> !dropped.isEmpty());
            return dropped.getFirst();
        }

        void deliver(NodeId from, NodeId to, Message message) {
            world.runInProcess(to, process -> process.receive(from, message));
        }

        private void runClient(NodeId node) {
            if (loaded.contains(node)) {
                increment(node, count -> runClient(node));
            }
        }

        /** Increments the counters, and reports the previous count on success. */
        void increment(NodeId node, Consumer<Integer> callback) {
            int bytes = valueBytes;
            TransactionFunction<Integer> function = (cells, now) -> {
                int count = cells.getLast() instanceof Cell.Live live
                        ? ByteBuffer.wrap(live.bytes()).getInt()
                        : 0;
                Cell next = new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(encode(count + 1, bytes)));
                return new TransactionFunction.Changed<>(List.of(next, next), count);
            };
            inFlight.add(node);
            onShard(
                    node,
                    (shard, deadline) -> shard.transact(KEYS, deadline, function, outcome -> {
                        inFlight.remove(node);
                        switch (outcome) {
                            case CasOutcome.Done<Integer> done -> {
                                counts.add(done.result());
                                transactions
                                        .computeIfAbsent(Objects.requireNonNull(done.version()), id -> new HashSet<>())
                                        .add(node);
                                callback.accept(done.result());
                            }
                            case CasOutcome.Failed<Integer> failed -> failures.add(failed.failure());
                        }
                    }));
        }

        ClientReply.Result overwrite(Key key, int count) {
            List<ClientReply> replies = new ArrayList<>();
            byte[] value = encode(count, Integer.BYTES);
            onShard(
                    GUEST,
                    (shard, deadline) -> shard.coordinate(
                            new ClientRequest.Put(
                                    1, RING.epoch(), deadline, key, TypedValue.string(value), 0, Consistency.QUORUM),
                            replies::add));
            await(() -> !replies.isEmpty());
            return ((ClientReply.One) replies.getFirst()).result();
        }

        private static byte[] encode(int count, int bytes) {
            return ByteBuffer.allocate(bytes).putInt(count).array();
        }

        /** Runs a task on the shard of the counters, and passes it a deadline. */
        private void onShard(NodeId node, BiConsumer<QuorumShard, Long> task) {
            world.runInProcess(node, process -> {
                MurmurProcess murmur = (MurmurProcess) process;
                EngineShard shard = murmur.engine().shardOf(KEYS.getFirst());
                shard.loop().run(() -> task.accept(shard.quorum(), murmur.monotonicNanos() + TIMEOUT.toNanos()));
            });
        }

        /** Stops the load, and lets a frozen or isolated node return. */
        void finish() {
            world.run(Duration.ofMillis(30));
            loaded.clear();
            await(inFlight::isEmpty);
            world.run(Duration.ofSeconds(1));
            assertThat(world.violations()).isEmpty();
        }

        /** Stops the load, and returns whether the clients have seen each count exactly once. */
        boolean isExact() {
            finish();
            increment(GUEST, count -> {});
            await(inFlight::isEmpty);
            return counts.stream()
                    .sorted()
                    .toList()
                    .equals(IntStream.range(0, counts.size()).boxed().toList());
        }

        void await(BooleanSupplier condition) {
            assertThat(world.runUntil(condition, TIMEOUT)).isTrue();
        }
    }
}

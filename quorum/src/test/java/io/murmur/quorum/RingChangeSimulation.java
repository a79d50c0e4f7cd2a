package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.peer.PeerCalls;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.simulation.DiscardedHints;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.RingSource;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionView;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Simulates clients that read and write one key through random nodes while the ring changes, all determined by a seed.
 * Nodes receive rings at different times, and bootstrap as {@link RingSteps} requires.
 *
 * <p>Checks that no read or write returns a version below a result that completed before it started (invariants 2, 3, 6
 * and 7).
 */
final class RingChangeSimulation {

    private static final int PARTITIONS = 4;
    /** Further keys in the main key's slot, changed only by transactions. */
    private static final List<Key> OTHERS = List.of(Key.of("cache", "{key}2"), Key.of("cache", "{key}3"));
    /** More concurrent writes to one key would mostly supersede each other. */
    private static final int MAX_CALLS = 4;

    /** A node's shard, storage and current ring. */
    private final class Node implements RingSource {
        final NodeId id;
        final ShardTestBench.ManualStorage storage = new ShardTestBench.ManualStorage();
        final QuorumShard shard;
        PeerCalls calls;
        Ring ring;
        boolean isPartitioned;
        boolean wasMember;

        Node(NodeId id, Ring ring, long skewMillis) {
            this.id = id;
            this.ring = ring;
            this.wasMember = ring.member(id) != null;
            storage.isSlow = random.nextBoolean();
            calls = new PeerCalls(0, this, new Random(random.nextLong()));
            QuorumEnvironment environment = new QuorumEnvironment(
                    id,
                    time.clock(skewMillis),
                    time,
                    (to, message) -> send(this, to, message),
                    calls,
                    storage,
                    other -> !partitioned.contains(other),
                    new Random(random.nextLong()),
                    this,
                    new DiscardedHints());
            Caches caches = Caches.of(Map.of("cache", cache));
            caches.adopt(ring.withCaches(List.of(cache), List.of()));
            shard = new QuorumShard(environment, QuorumSettings.of(caches, 0), 0, 0);
            shard.setRouter(new SingleShardRouter(shard, environment));
            shard.ringChanged();
        }

        @Override
        public Ring current() {
            return ring;
        }

        @Override
        public void fetchNewerFrom(NodeId other) {
            Node asked = node(other);
            transmit(this, asked, () -> transmit(asked, this, () -> adopt(asked.ring)));
        }

        /** Installs a newer ring, and notifies the shard after a delay. */
        void adopt(Ring newer) {
            if (newer.epoch() > ring.epoch()) {
                ring = newer;
                inFlight.add(() -> {
                    wasMember |= ring.member(id) != null;
                    shard.ringChanged();
                });
            }
        }

        void receive(NodeId from, Message message) {
            PeerMessages.deliver(shard, calls, from, message);
        }
    }

    final Random random;
    final List<Failure> failures = new ArrayList<>();
    Ring latest;
    int completed;
    int changed;
    int transactions;

    private final Set<Cell> basesOfSecondKey = new HashSet<>();

    private final boolean isPlanned;
    private final double faultRate;
    private final CacheSettings cache;
    private final Consistency readLevel;
    private final Consistency writeLevel;
    private final int partition;
    /** All current and potential members. */
    private final List<Member> candidates;

    private final Map<NodeId, Node> nodes = new LinkedHashMap<>();
    private final List<Runnable> inFlight = new ArrayList<>();
    private final ManualShardTime time = new ManualShardTime();
    private final Set<NodeId> partitioned = new HashSet<>();
    /** The sources that a node has bootstrapped from, keyed by partition epoch and node. */
    private final Map<String, Set<NodeId>> caughtUpFrom = new LinkedHashMap<>();

    private long calls;
    private int pending;
    private int changesLeft;
    private @Nullable Version floor;
    private final Set<Cell> bases = new HashSet<>();

    /**
     * @param isPlanned if true, injects no faults and stops time while messages are in flight, so no request may fail
     */
    RingChangeSimulation(long seed, boolean isPlanned) {
        random = new Random(seed);
        this.isPlanned = isPlanned;
        faultRate = isPlanned ? 0 : random.nextInt(3) * 0.1;
        changesLeft = 1 + random.nextInt(4);
        int[] regions = switch (random.nextInt(4)) {
            case 0 -> new int[] {2 + random.nextInt(2), 2 + random.nextInt(2)};
            case 1 -> new int[] {2};
            default -> new int[] {3 + random.nextInt(3)};
        };
        candidates = Layouts.members(regions);
        List<Member> first = new ArrayList<>(candidates);
        if (random.nextBoolean() && regions[regions.length - 1] > 2) {
            first.remove(first.size() - 1);
        }
        int replicas = 2 + random.nextInt(2);
        latest = RingPlanner.first(PARTITIONS, replicas, first);
        partition = latest.partitionOf(ShardTestBench.KEY.slot());
        int cacheReplicas = random.nextInt(3) == 0 ? 1 + random.nextInt(replicas) : replicas;
        cache = new CacheSettings(
                "cache", cacheReplicas, Consistency.QUORUM, Consistency.QUORUM, Durability.FSYNC, null);
        switch (random.nextInt(5)) {
            case 0 -> {
                readLevel = Consistency.ONE;
                writeLevel = Consistency.ALL;
            }
            case 1 -> readLevel = writeLevel = Consistency.EACH_QUORUM;
            case 2 -> readLevel = writeLevel = Consistency.LOCAL_QUORUM;
            default -> readLevel = writeLevel = Consistency.QUORUM;
        }
        for (Member member : candidates) {
            nodes.put(member.id(), new Node(member.id(), latest, random.nextInt(401) - 200));
        }
        // Nodes forward no writes while their ring is new.
        time.advance(Duration.ofSeconds(1));
    }

    private Node node(NodeId id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    private String region(NodeId id) {
        return candidates.stream()
                .filter(member -> member.id().equals(id))
                .findFirst()
                .orElseThrow()
                .region();
    }

    private Node randomNode() {
        return new ArrayList<>(nodes.values()).get(random.nextInt(nodes.size()));
    }

    private void send(Node from, NodeId to, Message message) {
        Node receiver = node(to);
        transmit(from, receiver, () -> receiver.receive(from.id, message));
    }

    private void transmit(Node from, Node to, Runnable arrival) {
        for (int copies = random.nextDouble() < faultRate ? random.nextInt(3) : 1; copies > 0; copies--) {
            inFlight.add(() -> {
                if (!from.isPartitioned && !to.isPartitioned) {
                    arrival.run();
                }
            });
        }
    }

    void run(int steps) {
        for (int i = 0; i < steps; i++) {
            step();
        }
    }

    private void step() {
        int chance = random.nextInt(100);
        if (chance < 55 && !inFlight.isEmpty()) {
            inFlight.remove(random.nextInt(inFlight.size())).run();
        } else if (chance < 65) {
            randomNode().storage.catchUp();
        } else if (chance < 75) {
            submitRequest();
        } else if (chance < 80) {
            changeRing();
        } else if (chance < 90) {
            catchUp();
        } else if (chance < 94) {
            Node one = randomNode();
            Node other = randomNode();
            transmit(other, one, () -> one.adopt(other.ring));
        } else if (chance < 96) {
            togglePartition();
        } else if (!isPlanned || isIdle()) {
            time.advance(Duration.ofMillis(1 + random.nextInt(20)));
        }
        time.endTask();
    }

    private boolean isIdle() {
        nodes.values().forEach(node -> node.storage.catchUp());
        return inFlight.isEmpty();
    }

    private void togglePartition() {
        if (faultRate == 0) {
            return;
        }
        Node node = randomNode();
        if (node.isPartitioned || partitioned.isEmpty()) {
            node.isPartitioned = !node.isPartitioned;
            partitioned.clear();
            nodes.values().stream().filter(other -> other.isPartitioned).forEach(other -> partitioned.add(other.id));
        }
    }

    private void submitRequest() {
        Node node = randomNode();
        if (pending >= MAX_CALLS) {
            return;
        }
        if (writeLevel.equals(Consistency.LOCAL_QUORUM)
                && !(node.wasMember
                        && Objects.equals(
                                region(node.id), region(candidates.get(0).id())))) {
            return;
        }
        @Nullable Version before = floor;
        long deadline = time.inFiveSeconds();
        Key key = ShardTestBench.KEY;
        ClientRequest request = switch (random.nextInt(5)) {
            case 0, 1 -> new ClientRequest.Get(++calls, 1, deadline, key, readLevel);
            case 2 -> new ClientRequest.Delete(++calls, 1, deadline, key, writeLevel);
            default ->
                new ClientRequest.Put(
                        ++calls,
                        1,
                        deadline,
                        key,
                        TypedValue.string(ShardTestBench.bytes("value " + calls)),
                        0,
                        writeLevel);
        };
        pending++;
        if (areLevelsLinearizable() && random.nextInt(3) == 0) {
            change(node, before, deadline);
            return;
        }
        node.shard.coordinate(request, reply -> {
            pending--;
            check(before, ((ClientReply.One) reply).result());
        });
    }

    /** Returns whether the chosen levels order plain reads and writes with atomic operations. */
    private boolean areLevelsLinearizable() {
        return readLevel.equals(Consistency.QUORUM) && writeLevel.equals(Consistency.QUORUM);
    }

    /** Runs an atomic swap, and checks that no other swap replaced the same cell. */
    private void change(Node node, @Nullable Version before, long deadline) {
        byte[] value = ShardTestBench.bytes("change " + calls);
        UpdateFunction<Optional<Cell.Live>> change = (current, now) ->
                new UpdateFunction.Update.Put<>(TypedValue.string(value), Cell.NEVER, Optional.ofNullable(current));
        if (random.nextInt(3) == 0) {
            runTransaction(node, value, before, deadline);
            return;
        }
        node.shard.update(ShardTestBench.KEY, deadline, change, outcome -> {
            pending--;
            switch (outcome) {
                case CasOutcome.Done<Optional<Cell.Live>> done -> {
                    Version version = Objects.requireNonNull(done.version());
                    completed++;
                    changed++;
                    if (before != null) {
                        assertThat(version).as("changed after %s", before).isGreaterThan(before);
                    }
                    done.result().ifPresent(condition -> {
                        if (before != null) {
                            assertThat(condition.version())
                                    .as("version replaced after %s", before)
                                    .isGreaterThanOrEqualTo(before);
                        }
                        assertThat(bases.add(condition))
                                .as("changed once: %s", condition)
                                .isTrue();
                    });
                    raise(version);
                }
                case CasOutcome.Failed<Optional<Cell.Live>> failed -> failures.add(failed.failure());
            }
        });
    }

    /**
     * Runs a two-key transaction. Only transactions change the second key, so each of its values is replaced at most
     * once. Plain writes to the first key can delay the transaction.
     */
    private void runTransaction(Node node, byte[] value, @Nullable Version before, long deadline) {
        List<Key> keys = isPlanned || random.nextInt(3) > 0 ? OTHERS : List.of(ShardTestBench.KEY, OTHERS.get(1));
        Function<TransactionView, List<Optional<Cell.Live>>> change = view -> keys.stream()
                .map(key -> Optional.ofNullable(Transactions.put(view, key, value)))
                .toList();
        node.shard.submit(Transactions.of(keys, time.nanos(), deadline, change), outcome -> {
            pending--;
            switch (outcome) {
                case CasOutcome.Done<List<Optional<Cell.Live>>> done -> {
                    completed++;
                    transactions++;
                    done.result().get(0).ifPresent(condition -> {
                        if (before != null && keys.contains(ShardTestBench.KEY)) {
                            assertThat(condition.version())
                                    .as("version replaced after %s", before)
                                    .isGreaterThanOrEqualTo(before);
                        }
                    });
                    done.result()
                            .get(1)
                            .ifPresent(condition -> assertThat(basesOfSecondKey.add(condition))
                                    .as("changed once: %s", condition)
                                    .isTrue());
                }
                case CasOutcome.Failed<List<Optional<Cell.Live>>> failed -> failures.add(failed.failure());
            }
        });
    }

    private void check(@Nullable Version before, ClientReply.Result result) {
        switch (result) {
            case ClientReply.Value value -> {
                completed++;
                if (before != null) {
                    assertThat(value.seen()).as("read after %s", before).isGreaterThanOrEqualTo(before);
                }
                if (!readLevel.equals(Consistency.ONE) && value.seen() != null) {
                    raise(value.seen());
                }
            }
            case ClientReply.Written written -> {
                completed++;
                if (before != null) {
                    assertThat(written.version()).as("written after %s", before).isGreaterThan(before);
                }
                raise(written.version());
            }
            case ClientReply.Changed ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.Keys ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.ChangedKeys ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.Elements ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.Committed ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.Conflict ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.PubSubResult ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.Invalidations ignored -> throw new AssertionError("unexpected result type");
            case ClientReply.Failed failed -> failures.add(failed.failure());
        }
    }

    private void raise(Version version) {
        floor = floor == null || version.isAfter(floor) ? version : floor;
    }

    private void changeRing() {
        Transition transition = latest.transition();
        if (changesLeft == 0 || (transition != null && random.nextInt(8) != 0)) {
            return;
        }
        Member member = candidates.get(random.nextInt(candidates.size()));
        boolean isMember =
                latest.members().stream().anyMatch(other -> other.id().equals(member.id()));
        RingChange change;
        if (transition != null) {
            change = new RingChange.Abort(transition.change().subject());
        } else if (!isMember) {
            @Nullable NodeId dead = deadOf(member.region());
            change = dead == null ? new RingChange.Join(member) : new RingChange.Replace(dead, member);
        } else if (node(member.id()).isPartitioned) {
            change = new RingChange.Remove(member.id());
        } else if (random.nextInt(4) == 0) {
            change = new RingChange.Move(member.id(), "zone-" + random.nextInt(3), 1 + random.nextInt(3));
        } else {
            change = new RingChange.Leave(member.id());
        }
        long left = latest.members().stream()
                .filter(other -> other.region().equals(member.region()))
                .count();
        // Removing the only replica would lose its data.
        boolean losesCells = RingSteps.deadMember(change) != null && (left <= 1 || mustReadAll());
        if (losesCells || (change instanceof RingChange.Leave && left <= 1)) {
            return;
        }
        try {
            latest = RingSteps.start(latest, change);
            changesLeft--;
            randomNode().adopt(latest);
        } catch (RingSteps.Refused e) {
            throw new AssertionError(change + " of " + latest, e);
        }
    }

    private @Nullable NodeId deadOf(String region) {
        for (Member member : latest.members()) {
            if (member.region().equals(region) && node(member.id()).isPartitioned) {
                return member.id();
            }
        }
        return null;
    }

    /**
     * Bootstraps a random incoming owner from the owners that have adopted the joint ring and finished their earlier
     * writes.
     */
    private void catchUp() {
        Ring joint = latest;
        List<NodeId> behind = List.copyOf(RingSteps.pendingNodes(joint));
        if (behind.isEmpty()) {
            return;
        }
        Node node = node(behind.get(random.nextInt(behind.size())));
        long since = joint.ownershipEpoch(partition);
        if (RingSteps.partitionsToCatchUp(joint, node.id).contains(partition)) {
            if (node.ring.ownershipEpoch(partition) != since) {
                node.fetchNewerFrom(randomNode().id);
                return;
            }
            Set<NodeId> read = caughtUpFrom.computeIfAbsent(since + " " + node.id, none -> new TreeSet<>());
            for (NodeId source : RingSteps.sources(joint, node.id, partition)) {
                readFrom(node(source), node, since, read);
            }
            Set<NodeId> enough = new TreeSet<>(read);
            if (joint.owners(partition).contains(node.id)) {
                enough.add(node.id);
            }
            if (!RingSteps.hasEnoughSources(joint, partition, enough)
                    || (mustReadAll() && !enough.containsAll(joint.owners(partition)))) {
                return;
            }
        }
        try {
            latest = RingSteps.synced(joint, node.id);
            randomNode().adopt(latest);
        } catch (RingSteps.Refused e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Returns whether a bootstrap must read all owners. The majority of {@link RingSteps#hasEnoughSources} can omit a
     * cache's only replica, or an owner that still serves reads at ONE under the old ring.
     */
    private boolean mustReadAll() {
        return cache.replicas() == 1 || readLevel.equals(Consistency.ONE);
    }

    private void readFrom(Node source, Node node, long since, Set<NodeId> read) {
        if (source.isPartitioned
                || node.isPartitioned
                || source.ring.ownershipEpoch(partition) != since
                || random.nextInt(3) == 0) {
            return;
        }
        source.shard.promises().afterLeasesOfOlderRings(() -> copy(source, node, read));
    }

    private void copy(Node source, Node node, Set<NodeId> read) {
        source.storage.afterPendingWrites(() -> {
            long timestamp = source.shard.promises().timestamp();
            if (timestamp > 0) {
                node.shard.promises().raiseFloor(0, Slots.COUNT - 1, timestamp, kept -> {});
            }
            Map<Key, Cell> held = Map.copyOf(source.storage.held);
            int[] missing = {held.size()};
            if (held.isEmpty()) {
                read.add(source.id);
            }
            PaxosPromises promises = node.shard.promises();
            held.forEach((key, cell) -> promises.afterLeasesOn(
                    key,
                    cell,
                    () -> node.storage.write(key, promises.beforeWrite(key, cell), Durability.FSYNC, outcome -> {
                        if (--missing[0] == 0) {
                            read.add(source.id);
                        }
                    })));
        });
    }

    /** Heals all partitions, distributes the latest ring, and checks that no work remains. */
    void quiesce() {
        nodes.values().forEach(node -> node.isPartitioned = false);
        partitioned.clear();
        nodes.values().forEach(node -> node.adopt(latest));
        drain();
        // Long enough for every request to time out.
        for (int i = 0; i < 400; i++) {
            time.advance(Duration.ofMillis(10));
            drain();
        }
        for (Node node : nodes.values()) {
            assertThat(node.shard.pendingCalls()).isZero();
            assertThat(node.calls.size()).isZero();
        }
        assertThat(time.pendingTimers()).isZero();
    }

    void drain() {
        while (!isIdle()) {
            while (!inFlight.isEmpty()) {
                inFlight.remove(random.nextInt(inFlight.size())).run();
                time.endTask();
            }
        }
    }

    @Override
    public String toString() {
        return writeLevel + " and " + readLevel + " of " + cache.replicas() + " among " + latest;
    }

    long sum(QuorumCounter counter) {
        return nodes.values().stream()
                .mapToLong(node -> node.shard.statistics().get(counter))
                .sum();
    }
}

package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.simulation.DiscardedHints;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Timers;
import io.murmur.spi.VoteLog;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a small cluster with clock skew, crashes, and lost, duplicated and reordered messages, all determined by a
 * seed. Subclasses supply the workload.
 */
@SuppressWarnings("this-escape") // The nodes call back only after construction.
public abstract class FaultyNodes {

    private static final Duration RESTART = Duration.ofMillis(250);

    /** The state that survives a crash. */
    public static final class Disk {
        public final Map<Key, Cell> held = new HashMap<>();
        public final Map<Version, VoteLog.Recovered> votes = new LinkedHashMap<>();
        public long promise;
        public long timestamp;
    }

    /** Storage that queues writes and promises in a log. Entries that have not been synced are lost in a crash. */
    public static final class LoggedStorage implements Storage {
        private final Disk disk;
        private final Deque<Runnable> log = new ArrayDeque<>();
        private final List<Key> pendingKeys = new ArrayList<>();
        private final MemoryVoteLog votes;

        /** The cells of transactions, which are visible before their commit is durable. */
        private final Map<Key, Cell> committed = new HashMap<>();

        /** The number of further writes to reject because of an overload. */
        public int overloadedWrites;

        public LoggedStorage(Disk disk) {
            this.disk = disk;
            this.votes = new MemoryVoteLog(
                    disk.votes, log::add, (key, cell) -> committed.merge(key, cell, Cell::mergePresent), this::store);
        }

        private @Nullable Cell get(Key key) {
            return Cell.merge(disk.held.get(key), committed.get(key));
        }

        private void store(Key key, Cell cell) {
            disk.timestamp = Math.max(disk.timestamp, cell.version().timestamp());
            disk.held.merge(key, cell, Cell::mergePresent);
        }

        @Override
        public VoteLog votes() {
            return votes;
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> callback) {
            Runnable read = () -> callback.accept(new ReadOutcome.Found(get(key)));
            if (pendingKeys.contains(key)) {
                log.add(read);
            } else {
                read.run();
            }
        }

        @Override
        public ReadOutcome.@Nullable Found readFromMemory(Key key) {
            return pendingKeys.contains(key) ? null : new ReadOutcome.Found(get(key));
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
            if (overloadedWrites > 0) {
                overloadedWrites--;
                callback.accept(new WriteOutcome.Refused(StorageFault.OVERLOADED, "simulated"));
                return;
            }
            pendingKeys.add(key);
            log.add(() -> {
                pendingKeys.remove(key);
                votes.syncOutcomes();
                store(key, cell);
                callback.accept(new WriteOutcome.Stored(Objects.requireNonNull(get(key))));
            });
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
            log.add(() -> {
                votes.syncOutcomes();
                disk.promise = Math.max(disk.promise, timestamp);
                disk.timestamp = Math.max(disk.timestamp, timestamp);
                callback.accept(new PromiseOutcome.Recorded());
            });
        }

        @Override
        public void afterPendingWrites(Runnable callback) {
            log.add(callback);
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
            throw new AssertionError("unexpected scan");
        }

        /** Returns a copy of the visible cells. */
        public Map<Key, Cell> held() {
            Map<Key, Cell> cells = new HashMap<>(disk.held);
            committed.forEach((key, cell) -> cells.merge(key, cell, Cell::mergePresent));
            return cells;
        }

        public void sync() {
            for (int count = log.size(); count > 0; count--) {
                log.removeFirst().run();
            }
        }
    }

    /** One run of a node, from start to crash. */
    public final class Node {
        public final NodeId id;
        public final LoggedStorage storage;
        public final QuorumShard shard;
        public PeerCalls calls;
        public boolean isDown;

        public Node(NodeId id) {
            this.id = id;
            Disk disk = disks.computeIfAbsent(id, none -> new Disk());
            this.storage = new LoggedStorage(disk);
            long skewMillis = skews.computeIfAbsent(id, none -> random.nextLong(201) - 100);
            Timers timersUntilCrash = (delay, task) -> time.after(delay, () -> {
                if (!isDown) {
                    task.run();
                }
            });
            RingSource rings = new RingSource() {
                @Override
                public Ring current() {
                    return ring;
                }

                @Override
                public void fetchNewerFrom(NodeId node) {}
            };
            calls = new PeerCalls(0, rings, new Random(random.nextLong()));
            QuorumEnvironment environment = new QuorumEnvironment(
                    id,
                    time.clock(skewMillis),
                    timersUntilCrash,
                    (to, message) -> send(this, to, message),
                    calls,
                    storage,
                    other -> true,
                    new Random(random.nextLong()),
                    rings,
                    new DiscardedHints());
            Caches caches = Caches.of(Map.of("cache", CACHE));
            caches.adopt(ring.withCaches(List.of(CACHE), List.of()));
            shard = new QuorumShard(
                    environment,
                    ShardTestBench.withBackgroundRepairShare(QuorumSettings.of(caches, 0, 1, minPurgeAge()), 0),
                    disk.timestamp,
                    disk.promise);
            shard.setRouter(new SingleShardRouter(shard, environment));
            shard.ringChanged();
        }

        private boolean isIdle() {
            return calls.size() == 0 && storage.votes.recovered().isEmpty();
        }

        public void receive(NodeId from, Message message) {
            if (!isDown) {
                PeerMessages.deliver(shard, calls, from, message);
            }
        }
    }

    private static final CacheSettings CACHE = CacheSettings.named("cache");

    public final Random random;

    public final Map<NodeId, Node> nodes = new LinkedHashMap<>();

    public final ManualShardTime time = new ManualShardTime();
    private final Ring ring;
    private double faultRate;
    private final Map<NodeId, Disk> disks = new HashMap<>();
    private final Map<NodeId, Long> skews = new HashMap<>();
    private final List<Node> crashed = new ArrayList<>();
    private final List<Runnable> inFlight = new ArrayList<>();

    /** @param faultRate the probability that a message is subject to loss or duplication, 0 to 1 */
    public FaultyNodes(long seed, double faultRate) {
        random = new Random(seed);
        this.faultRate = faultRate;
        ring = random.nextBoolean() ? Layouts.ring(3) : Layouts.withoutOwnersInFirstRegion();
        ring.members().forEach(member -> nodes.put(member.id(), new Node(member.id())));
    }

    /** Submits the next requests of the workload. */
    public abstract void submitRequests();

    /** Called when a node crashes. Its pending requests never complete. */
    public abstract void onCrash(Node node);

    /** Returns the nodes' minimum purge age. Called during construction. */
    public Duration minPurgeAge() {
        return Duration.ofHours(3);
    }

    public Node randomNode() {
        return new ArrayList<>(nodes.values()).get(random.nextInt(nodes.size()));
    }

    private void send(Node from, NodeId to, Message message) {
        for (int copies = random.nextDouble() < faultRate ? random.nextInt(3) : 1; copies > 0; copies--) {
            inFlight.add(() -> Objects.requireNonNull(nodes.get(to)).receive(from.id, message));
        }
    }

    public void run(int steps, boolean withCrashes) {
        for (int i = 0; i < steps; i++) {
            int chance = random.nextInt(100);
            if (chance < 60 && !inFlight.isEmpty()) {
                inFlight.remove(random.nextInt(inFlight.size())).run();
            } else if (chance < 80) {
                randomNode().storage.sync();
            } else if (chance < 88) {
                submitRequests();
            } else if (chance < 89 && withCrashes) {
                crash(randomNode());
            } else if (chance > 92) {
                time.advance(Duration.ofMillis(random.nextInt(withCrashes ? 20 : 6)));
            }
            time.endTask();
        }
        quiesce();
    }

    private void crash(Node node) {
        if (node.isDown || nodes.values().stream().anyMatch(other -> other.isDown)) {
            return;
        }
        node.isDown = true;
        onCrash(node);
        // The delay moves the clock past every version that the node issued, which a non-replica does not persist.
        time.after(RESTART, () -> {
            crashed.add(node);
            Node restarted = new Node(node.id);
            restarted.shard.honourLeasesBefore(time.clock(0).monotonicNanos());
            nodes.put(node.id, restarted);
        });
    }

    /** Stops losing and duplicating messages. */
    public void healNetwork() {
        faultRate = 0;
    }

    /** Lets time pass, while messages arrive and disks sync promptly. */
    public void runFor(Duration duration) {
        for (int i = 0; i < duration.toMillis() / 10; i++) {
            for (int round = 0; round < 4; round++) {
                List<Runnable> arriving = List.copyOf(inFlight);
                inFlight.clear();
                arriving.forEach(Runnable::run);
                nodes.values().forEach(node -> node.storage.sync());
                time.endTask();
            }
            time.advance(Duration.ofMillis(10));
        }
    }

    /** Lets all requests end, and verifies that none leaves a reply handler or a vote behind. */
    public void quiesce() {
        runFor(Duration.ofSeconds(3));
        assertThat(nodes.values()).allMatch(node -> node.shard.pendingCalls() == 0);
        // Lost messages leave votes to their recovery, which may lose messages too.
        for (int second = 0; second < 10 && !nodes.values().stream().allMatch(Node::isIdle); second++) {
            runFor(Duration.ofSeconds(1));
        }
        assertThat(nodes.values()).allMatch(Node::isIdle);
    }

    /** Returns the sum of a counter over all runs of all nodes. */
    public long sum(QuorumCounter counter) {
        return Stream.concat(crashed.stream(), nodes.values().stream())
                .mapToLong(node -> node.shard.statistics().get(counter))
                .sum();
    }
}

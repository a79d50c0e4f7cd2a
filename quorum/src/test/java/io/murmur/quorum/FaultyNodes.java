package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Hints;
import io.murmur.cluster.RingSource;
import io.murmur.cluster.Storage;
import io.murmur.cluster.Timers;
import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.quorum.common.QuorumStatistics;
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
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A few nodes whose messages are lost, doubled and reordered, whose clocks differ and which crash; all by a seed. What is asked of them is up to others. */
@SuppressWarnings("this-escape") // The nodes call back only after construction.
public abstract class FaultyNodes {

    private static final Duration RESTART = Duration.ofMillis(250);

    /** What outlives a crash. */
    public static final class Disk {
        public final Map<Key, Cell> held = new HashMap<>();
        public long promise;
        public long timestamp;
    }

    /** Writes and promises wait for the log, in order; what has not come out of it when the process ends never has been. */
    public final class LoggedStorage implements Storage {
        private final Disk disk;
        private final Deque<Runnable> log = new ArrayDeque<>();

        public LoggedStorage(Disk disk) {
            this.disk = disk;
        }

        @Override
        public void read(Key key, Consumer<ReadOutcome> then) {
            then.accept(new ReadOutcome.Found(disk.held.get(key)));
        }

        @Override
        public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> then) {
            log.add(() -> {
                disk.timestamp = Math.max(disk.timestamp, cell.version().timestamp());
                then.accept(new WriteOutcome.Held(disk.held.merge(key, cell, Cell::mergePresent)));
            });
        }

        @Override
        public void promise(long timestamp, Consumer<PromiseOutcome> then) {
            if (forgetsPromises) {
                then.accept(new PromiseOutcome.Kept());
                return;
            }
            log.add(() -> {
                disk.promise = Math.max(disk.promise, timestamp);
                disk.timestamp = Math.max(disk.timestamp, timestamp);
                then.accept(new PromiseOutcome.Kept());
            });
        }

        @Override
        public void settled(Runnable then) {
            log.add(then);
        }

        @Override
        public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> then) {
            throw new AssertionError("nobody scans here");
        }

        /** Returns what is durable now. */
        public Map<Key, Cell> held() {
            return disk.held;
        }

        public void sync() {
            for (int count = log.size(); count > 0; count--) {
                log.removeFirst().run();
            }
        }
    }

    /** A node's life. */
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
            Timers ofThisLife = (delay, task) -> time.after(delay, () -> {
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
                public void newerAt(NodeId node) {}
            };
            calls = new PeerCalls(0, rings, new Random(random.nextLong()));
            QuorumEnvironment environment = new QuorumEnvironment(
                    id,
                    time.clock(skewMillis),
                    ofThisLife,
                    (to, message) -> send(this, to, message),
                    calls,
                    storage,
                    other -> true,
                    new Random(random.nextLong()),
                    rings,
                    Hints.NONE);
            shard = new QuorumShard(
                    environment,
                    Bench.withBackgroundRepairShare(QuorumSettings.of(Map.of("cache", CACHE), 0), 0),
                    disk.timestamp,
                    disk.promise);
        }

        public void receive(NodeId from, Message message) {
            if (isDown) {
                return;
            }
            switch (message) {
                case PeerRequest request -> shard.receive(from, request);
                case StoreWrites request -> shard.receive(from, request);
                case Message.Reply reply -> calls.receive(from, reply);
                default -> throw new AssertionError("nobody sends this here: " + message);
            }
        }
    }

    private static final CacheSettings CACHE = CacheSettings.named("cache");

    public final Random random;

    /** A mistake to be noticed: promises are answered before they are durable, and lost in a crash. */
    public boolean forgetsPromises;

    public final Map<NodeId, Node> nodes = new LinkedHashMap<>();
    public final HandTime time = new HandTime();
    private final Ring ring;
    private final double trouble;
    private final Map<NodeId, Disk> disks = new HashMap<>();
    private final Map<NodeId, Long> skews = new HashMap<>();
    private final List<Runnable> onTheirWay = new ArrayList<>();

    /** @param trouble how many messages are lost or doubled, 0 to 1 */
    public FaultyNodes(long seed, double trouble) {
        random = new Random(seed);
        this.trouble = trouble;
        ring = random.nextBoolean() ? Layouts.ring(3) : Layouts.withoutOwnersInFirstRegion();
        ring.members().forEach(member -> nodes.put(member.id(), new Node(member.id())));
    }

    /** Asks some of them for something. */
    public abstract void call();

    /** A node has crashed: whoever waits for its answers gets none. */
    public abstract void lost(Node node);

    public Node anyNode() {
        return new ArrayList<>(nodes.values()).get(random.nextInt(nodes.size()));
    }

    private void send(Node from, NodeId to, Message message) {
        for (int copies = random.nextDouble() < trouble ? random.nextInt(3) : 1; copies > 0; copies--) {
            onTheirWay.add(() -> Objects.requireNonNull(nodes.get(to)).receive(from.id, message));
        }
    }

    public void run(int steps, boolean withCrashes) {
        for (int i = 0; i < steps; i++) {
            int chance = random.nextInt(100);
            if (chance < 60 && !onTheirWay.isEmpty()) {
                onTheirWay.remove(random.nextInt(onTheirWay.size())).run();
            } else if (chance < 80) {
                anyNode().storage.sync();
            } else if (chance < 88) {
                call();
            } else if (chance < 89 && withCrashes) {
                crash(anyNode());
            } else if (chance > 92) {
                time.pass(Duration.ofMillis(random.nextInt(withCrashes ? 20 : 6)));
            }
        }
        calmDown();
    }

    private void crash(Node node) {
        if (node.isDown || nodes.values().stream().anyMatch(other -> other.isDown)) {
            return;
        }
        node.isDown = true;
        lost(node);
        // By then its clock is past all that it has stamped, as that of a node that is no owner has to be.
        time.after(RESTART, () -> nodes.put(node.id, new Node(node.id)));
    }

    public void calmDown() {
        for (int i = 0; i < 300; i++) {
            for (int round = 0; round < 4; round++) {
                List<Runnable> arriving = List.copyOf(onTheirWay);
                onTheirWay.clear();
                arriving.forEach(Runnable::run);
                nodes.values().forEach(node -> node.storage.sync());
            }
            time.pass(Duration.ofMillis(10));
        }
        for (Node node : nodes.values()) {
            assertThat(node.shard.pendingCalls()).isZero();
            assertThat(node.calls.size()).isZero();
        }
    }

    public long sum(ToLongFunction<QuorumStatistics> count) {
        return nodes.values().stream()
                .mapToLong(node -> count.applyAsLong(node.shard.statistics()))
                .sum();
    }
}

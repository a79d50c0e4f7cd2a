package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Disk;
import io.murmur.spi.RingSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster in which node a stores hints and the other nodes act as replicas. Each node has its own view of
 * the ring.
 */
final class HintWorld {

    static final Duration WINDOW = Duration.ofMinutes(10);

    static final HintDeliverySettings DELIVERY = new HintDeliverySettings(
            1 << 20,
            16 << 10,
            8 << 20,
            8,
            4 << 10,
            Duration.ofMillis(500),
            Duration.ofSeconds(1),
            Duration.ofMillis(100),
            Duration.ofSeconds(5),
            3);

    static final HintLimits BOUNDS = new HintLimits(1 << 20, 2 << 20, 8 << 20, 1 << 20, 0.1);

    static final HintSettings SETTINGS = new HintSettings(7, 8, WINDOW, 2 << 10, 20, 16 << 10, BOUNDS, DELIVERY);

    /** A write that a replica received. */
    record Arrived(NodeId at, NodeId from, PeerRequest.Write write, long wallMillis) {}

    /** Scripts a replica's response to a write. */
    @FunctionalInterface
    interface Behaviour {
        Behaviour ACCEPT = write -> null;

        /** Returns the failure to reply with, {@link #SILENCE} to send no reply, or null to accept the write. */
        @Nullable
        Failure rejection(PeerRequest.Write write);
    }

    static final Failure SILENCE = new Failure.Timeout(0, 0, Failure.Effect.UNKNOWN);

    final World world;
    HintSettings settings;
    final Map<NodeId, Ring> rings = new LinkedHashMap<>();
    final Map<NodeId, TreeMap<Key, Cell>> held = new LinkedHashMap<>();
    final Map<NodeId, Behaviour> behaviours = new LinkedHashMap<>();
    final List<Arrived> arrived = new ArrayList<>();
    final List<NodeId> askedForNewerRing = new ArrayList<>();
    final List<Integer> repairRequests = new ArrayList<>();
    UnaryOperator<Disk> diskWrapper = disk -> disk;
    private final Map<NodeId, NodeEnvironment> environment = new LinkedHashMap<>();
    private @Nullable HintShard shard;
    private @Nullable PeerCalls calls;
    private boolean isReplayed;
    private int counter;

    HintWorld(long seed) {
        this(seed, SETTINGS);
    }

    HintWorld(long seed, HintSettings settings) {
        this.settings = settings;
        this.world = new World(seed, WorldSettings.DEFAULT, this::start, Transcript.NONE);
        for (NodeId id : Rings.ALL) {
            world.addNode(id, Rings.name(id));
            rings.put(id, Rings.FIRST);
            held.put(id, new TreeMap<>());
            behaviours.put(id, Behaviour.ACCEPT);
        }
        world.publish(Rings.FIRST);
        world.startAll();
    }

    private SimulatedProcess start(NodeEnvironment nodeEnvironment) throws IOException {
        environment.put(nodeEnvironment.id(), nodeEnvironment);
        return nodeEnvironment.id().equals(Rings.A) ? hintingNode(nodeEnvironment) : replica(nodeEnvironment);
    }

    private SimulatedProcess hintingNode(NodeEnvironment nodeEnvironment) throws IOException {
        RingSource ring = new RingSource() {
            @Override
            public Ring current() {
                return ringOf(Rings.A);
            }

            @Override
            public void fetchNewerFrom(NodeId node) {
                askedForNewerRing.add(node);
            }
        };
        PeerCalls peerCalls = new PeerCalls(settings.shard(), ring, nodeEnvironment.random());
        calls = peerCalls;
        HintEnvironment all = new HintEnvironment(
                nodeEnvironment.id(),
                nodeEnvironment.clock(),
                nodeEnvironment.timers(),
                nodeEnvironment.network(),
                peerCalls,
                node -> {
                    assertThat(isReplayed).as("no liveness check during replay").isTrue();
                    return nodeEnvironment.liveness().isAlive(node);
                },
                nodeEnvironment.random(),
                ring,
                diskWrapper.apply(nodeEnvironment.disk()),
                nodeEnvironment.background(),
                task -> {
                    assertThat(isReplayed).as("no shard task during replay").isTrue();
                    nodeEnvironment.shard().execute(task);
                },
                nodeEnvironment.fatal());
        isReplayed = false;
        HintShard opened = HintShard.open(all, settings, repairRequests::add);
        isReplayed = true;
        opened.start();
        shard = opened;
        return (from, message) -> {
            switch (message) {
                case PeerReply reply -> peerCalls.receive(from, reply);
                case PeerRequest.Write write -> handleWrite(nodeEnvironment, from, write);
                default -> throw new AssertionError("unexpected message: " + message);
            }
        };
    }

    private SimulatedProcess replica(NodeEnvironment nodeEnvironment) {
        return (from, message) -> {
            switch (message) {
                case PeerRequest.Write write -> handleWrite(nodeEnvironment, from, write);
                default -> throw new AssertionError("unexpected message: " + message);
            }
        };
    }

    private void handleWrite(NodeEnvironment nodeEnvironment, NodeId from, PeerRequest.Write write) {
        NodeId id = nodeEnvironment.id();
        if (write.deadlineNanos() <= nodeEnvironment.clock().monotonicNanos()) {
            return;
        }
        arrived.add(new Arrived(id, from, write, nodeEnvironment.clock().wallMillis()));
        Ring ring = ringOf(id);
        int partition = ring.partitionOf(write.key().slot());
        if (write.epoch() > ring.ownershipEpoch(partition)) {
            // A real replica would park the request until it has that ring.
            return;
        }
        Failure rejection =
                write.epoch() != ring.ownershipEpoch(partition) || !ring.isOwner(id, partition, ring.replicas())
                        ? new Failure.StaleRing(ring.epoch(), Failure.Effect.NONE)
                        : Objects.requireNonNull(behaviours.get(id)).rejection(write);
        if (rejection != null) {
            if (!rejection.equals(SILENCE)) {
                nodeEnvironment.network().send(from, new PeerReply.Refused(write.id(), ring.epoch(), rejection));
            }
            return;
        }
        Cell now = cellsOn(id).merge(write.key(), write.cell(), Cell::mergePresent);
        Version superseding = now.equals(write.cell()) ? null : now.version();
        nodeEnvironment.network().send(from, new PeerReply.WriteReply(write.id(), ring.epoch(), superseding));
    }

    /** Returns the in-flight requests of the shard under test. */
    PeerCalls calls() {
        return Objects.requireNonNull(calls);
    }

    Ring ringOf(NodeId id) {
        return Objects.requireNonNull(rings.get(id));
    }

    void adopt(NodeId id, Ring ring) {
        rings.put(id, ring);
        if (id.equals(Rings.A) && world.isUp(id)) {
            shard().ringChanged();
        }
    }

    void adoptAll(Ring ring) {
        Rings.ALL.forEach(id -> adopt(id, ring));
    }

    void behaviour(NodeId id, Behaviour behaviour) {
        behaviours.put(id, behaviour);
    }

    /** Returns the shard of node a's current process. */
    HintShard shard() {
        return Objects.requireNonNull(shard);
    }

    TreeMap<Key, Cell> cellsOn(NodeId id) {
        return Objects.requireNonNull(held.get(id));
    }

    Clock clock() {
        return Objects.requireNonNull(environment.get(Rings.A)).clock();
    }

    SimulatedDisk disk() {
        return world.disk(Rings.A);
    }

    List<String> files() {
        return disk().list("hints");
    }

    byte[] bytesOf(String file) throws IOException {
        try (Disk.Source source = disk().open(file)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) source.size());
            source.read(0, bytes);
            return bytes.array();
        }
    }

    // ---- test data

    /** Creates a cell with the given age and value size. */
    Cell newCell(Duration ago, int bytes) {
        long timestamp = ((clock().wallMillis() - ago.toMillis()) << 16) + (++counter % (1 << 16));
        byte[] value = new byte[bytes];
        for (int i = 0; i < bytes; i++) {
            value[i] = (byte) (timestamp * 31 + i);
        }
        return new Cell.Live(new Version(timestamp, Rings.B), Cell.NEVER, TypedValue.string(value));
    }

    Cell newCell() {
        return newCell(Duration.ZERO, 50);
    }

    /** Returns the time by the clock of the node that stores the hints. */
    long monotonicNanos() {
        return Objects.requireNonNull(environment.get(Rings.A)).clock().monotonicNanos();
    }

    // ---- storing hints

    /** Records the callback of a store request. The result is null until the callback runs. */
    static final class StoreResult {
        @Nullable
        Boolean isStored;

        int times;
    }

    StoreResult store(NodeId target, Key key, Cell cell) {
        StoreResult result = new StoreResult();
        shard().store(target, key, cell, isStored -> {
            result.isStored = isStored;
            result.times++;
        });
        return result;
    }

    /** Stores a hint, waits for the result, and returns whether it was stored. */
    boolean storeAndWait(NodeId target, Key key, Cell cell) {
        StoreResult result = store(target, key, cell);
        await(() -> result.isStored != null);
        return Objects.requireNonNull(result.isStored);
    }

    /** Kills a node and waits until the failure is detected. */
    void takeDown(NodeId id) {
        world.kill(id);
        world.run(Duration.ofSeconds(2));
    }

    Map<NodeId, HintedNode> targets() {
        Map<NodeId, HintedNode> targets = new LinkedHashMap<>();
        shard().targets().forEach(target -> targets.put(target.node(), target));
        return targets;
    }

    List<PeerRequest.Write> arrivedAt(NodeId id) {
        return arrived.stream()
                .filter(one -> one.at().equals(id))
                .map(Arrived::write)
                .toList();
    }

    // ---- waiting

    void await(BooleanSupplier condition) {
        await(condition, Duration.ofMinutes(2));
    }

    void await(BooleanSupplier condition, Duration atMost) {
        if (!world.runUntil(condition, atMost)) {
            throw new AssertionError("condition not met within " + atMost.toSeconds() + " simulated seconds");
        }
        assertThat(world.violations()).isEmpty();
    }

    void awaitEmptyQueue() {
        await(() -> shard().statistics().get(HintCounter.QUEUED) == 0);
    }
}

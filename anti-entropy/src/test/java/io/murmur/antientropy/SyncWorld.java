package io.murmur.antientropy;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Message;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.simulation.SimulatedStorage;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.spi.Rebuild;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A simulated cluster whose nodes run only anti-entropy. Each node has its own view of the ring. */
final class SyncWorld {

    static final SyncSettings SETTINGS = new SyncSettings(
            7,
            8,
            100L << 20,
            4 << 10,
            Duration.ofSeconds(1),
            Duration.ofMillis(20),
            Duration.ofMillis(500),
            16,
            64,
            Duration.ofHours(1),
            Duration.ofSeconds(10),
            () -> Map.of("default", 3));

    /** A recorded outgoing message. */
    record Sent(NodeId from, NodeId to, Message message) {}

    /** A deliberate bug injected into every node. */
    enum SyncMutant {
        NONE,
        DOES_NOT_WAIT_FOR_JOINS_UNDER_WAY,
        READS_ONE_SOURCE,
        DIGESTS_IGNORE_TOMBSTONES,
        LOSES_THE_KEY_BEHIND_A_PAGE
    }

    final World world;
    final Function<NodeId, SyncSettings> settings;
    final SyncMutant mutant;
    final Map<NodeId, SyncShard> shards = new LinkedHashMap<>();
    private final Map<NodeId, PeerCalls> calls = new HashMap<>();
    final Map<NodeId, PurgingTestStorage> storages = new LinkedHashMap<>();
    final Map<NodeId, Storage> mutatedStorages = new LinkedHashMap<>();
    final Map<NodeId, Ring> rings = new LinkedHashMap<>();
    final Map<NodeId, NodeEnvironment> environment = new LinkedHashMap<>();

    /** The start of the last round that each node has reported to its {@link RepairListener}. */
    final Map<NodeId, Long> reportedStartNanos = new HashMap<>();

    private final Map<NodeId, FakePromises> promises = new LinkedHashMap<>();
    final List<NodeId> askedForNewerRing = new ArrayList<>();
    final List<Sent> sent = new ArrayList<>();

    /** Filters outgoing messages; returns false to drop one. */
    Predicate<Sent> messageFilter = any -> true;

    /** Wraps a node's storage at startup, to inject faults. */
    BiFunction<NodeId, Storage, Storage> storageWrapper = (id, storage) -> storage;

    FakePromises promises(NodeId node) {
        return Objects.requireNonNull(promises.get(node));
    }

    SyncWorld(long seed, Ring ring) {
        this(seed, ring, SETTINGS, SyncMutant.NONE);
    }

    SyncWorld(long seed, Ring ring, SyncSettings settings, SyncMutant mutant) {
        this(seed, ring, id -> settings, mutant);
    }

    SyncWorld(long seed, Ring ring, Function<NodeId, SyncSettings> settings, SyncMutant mutant) {
        this.settings = settings;
        this.mutant = mutant;
        world = new World(seed, WorldSettings.DEFAULT, this::start, Transcript.NONE);
        for (NodeId id : Rings.ALL) {
            world.addNode(id, Rings.name(id));
            rings.put(id, ring);
        }
        world.publish(ring);
        world.startAll();
    }

    private SimulatedProcess start(NodeEnvironment nodeEnvironment) throws IOException {
        NodeId id = nodeEnvironment.id();
        PurgingTestStorage simulated = new PurgingTestStorage(new SimulatedStorage(nodeEnvironment));
        Storage storage = applyMutant(storageWrapper.apply(id, simulated));
        Rebuild rebuild = simulated.rebuild(storage);
        RepairStorage replica = new RepairStorage(
                mutant == SyncMutant.DIGESTS_IGNORE_TOMBSTONES ? SyncMutants.withoutTombstones(storage) : storage,
                simulated,
                new InMemoryWatermarks(),
                rebuild,
                rebuild.bulkWrites(),
                (cache, slot) -> null,
                promises.computeIfAbsent(id, none -> new FakePromises()),
                simulated::observe);
        RingSource ring = new RingSource() {
            @Override
            public Ring current() {
                Ring now = Objects.requireNonNull(rings.get(id));
                return mutant == SyncMutant.READS_ONE_SOURCE ? SyncMutants.withOneOwner(now) : now;
            }

            @Override
            public void fetchNewerFrom(NodeId node) {
                askedForNewerRing.add(id);
            }
        };
        PeerCalls peerCalls = new PeerCalls(0, ring, nodeEnvironment.random());
        SyncEnvironment all = new SyncEnvironment(
                id,
                nodeEnvironment.clock(),
                nodeEnvironment.timers(),
                (to, message) -> {
                    Sent one = new Sent(id, to, message);
                    sent.add(one);
                    if (messageFilter.test(one)) {
                        nodeEnvironment.network().send(to, message);
                    }
                },
                peerCalls,
                replica,
                nodeEnvironment.liveness(),
                nodeEnvironment.random(),
                ring);
        SyncShard shard =
                new SyncShard(all, settings.apply(id), (_, startNanos) -> reportedStartNanos.put(id, startNanos));
        environment.put(id, nodeEnvironment);
        storages.put(id, simulated);
        mutatedStorages.put(id, storage);
        shards.put(id, shard);
        calls.put(id, peerCalls);
        return (from, message) -> {
            switch (message) {
                case SyncRequest request -> shard.receive(from, request);
                case SyncReply reply -> peerCalls.receive(from, reply);
                default -> throw new AssertionError("unexpected message: " + message);
            }
        };
    }

    private Storage applyMutant(Storage storage) {
        return switch (mutant) {
            case DOES_NOT_WAIT_FOR_JOINS_UNDER_WAY -> SyncMutants.ignoringPendingWrites(storage);
            case LOSES_THE_KEY_BEHIND_A_PAGE -> SyncMutants.skippingKeyAfterPage(storage);
            case NONE, READS_ONE_SOURCE, DIGESTS_IGNORE_TOMBSTONES -> storage;
        };
    }

    /** Returns the node's in-flight requests. */
    PeerCalls calls(NodeId id) {
        return Objects.requireNonNull(calls.get(id));
    }

    SyncShard shard(NodeId id) {
        return Objects.requireNonNull(shards.get(id));
    }

    PurgingTestStorage storage(NodeId id) {
        return Objects.requireNonNull(storages.get(id));
    }

    /** Sends a message that was held back. */
    void release(Sent one) {
        Objects.requireNonNull(environment.get(one.from())).network().send(one.to(), one.message());
    }

    void adopt(NodeId id, Ring ring) {
        rings.put(id, ring);
        if (world.isUp(id)) {
            shard(id).ringChanged();
        }
    }

    void adoptAll(Ring ring) {
        Rings.ALL.forEach(id -> adopt(id, ring));
    }

    // ---- test data

    static Cell live(long timestamp, int bytes) {
        byte[] value = new byte[bytes];
        new SplittableRandom(timestamp).nextBytes(value);
        return new Cell.Live(new Version(timestamp, Rings.A), Cell.NEVER, TypedValue.string(value));
    }

    static Cell tombstone(long timestamp) {
        return new Cell.Tombstone(new Version(timestamp, Rings.A));
    }

    static Cell expired(long timestamp, int bytes) {
        return new Cell.Live(new Version(timestamp, Rings.A), 1, TypedValue.string(new byte[bytes]));
    }

    static Cell any(Random random, int maxBytes) {
        long timestamp = 1L + random.nextInt(1000);
        return switch (random.nextInt(5)) {
            case 0 -> tombstone(timestamp);
            case 1 -> expired(timestamp, random.nextInt(maxBytes));
            default -> live(timestamp, random.nextInt(maxBytes));
        };
    }

    /** Writes a cell at a node; not yet durable when this returns. */
    void write(NodeId at, Key key, Cell cell) {
        storage(at).write(key, cell, Durability.FSYNC, outcome -> {});
    }

    /** Runs the simulation until all pending writes are applied. */
    void awaitWrites() {
        List<NodeId> settled = new ArrayList<>();
        storages.forEach((id, storage) -> storage.afterPendingWrites(() -> settled.add(id)));
        await(() -> settled.size() == storages.size(), Duration.ofSeconds(60));
    }

    /** Returns the visible cells of a partition on the given node. */
    TreeMap<Key, Cell> storedCells(NodeId id, int partition) {
        TreeMap<Key, Cell> storedCells = new TreeMap<>();
        int first = Rings.THREE.firstSlot(partition);
        storage(id).scan(first, first + Rings.THREE.slotsPerPartition() - 1, null, Integer.MAX_VALUE, outcome -> {
            if (outcome instanceof ScanOutcome.CellPage page) {
                page.entries().forEach(entry -> storedCells.put(entry.key(), entry.cell()));
            }
        });
        return storedCells;
    }

    TreeMap<Key, Cell> mergeOf(int partition, NodeId... nodes) {
        TreeMap<Key, Cell> merged = new TreeMap<>();
        for (NodeId node : nodes) {
            storedCells(node, partition).forEach((key, cell) -> merged.merge(key, cell, Cell::mergePresent));
        }
        return merged;
    }

    static long bytesOf(TreeMap<Key, Cell> cells) {
        return cells.entrySet().stream()
                .mapToLong(entry -> WireBytes.of(new Storage.KeyedCell(entry.getKey(), entry.getValue())))
                .sum();
    }

    // ---- catching up

    /** A started catch-up and its outcome. */
    static final class Running {
        @Nullable
        BootstrapTask handle;

        BootstrapTask.@Nullable BootstrapResult outcome;
        int outcomes;

        BootstrapTask handle() {
            return Objects.requireNonNull(handle);
        }
    }

    Running startCatchUp(NodeId node, int partition) {
        Running running = new Running();
        running.handle = shard(node).catchUp(partition, outcome -> {
            running.outcome = outcome;
            running.outcomes++;
        });
        return running;
    }

    BootstrapTask.CaughtUp caughtUp(Running running, Duration atMost) {
        await(() -> running.outcome != null, atMost);
        assertThat(running.outcome).isInstanceOf(BootstrapTask.CaughtUp.class);
        return (BootstrapTask.CaughtUp) Objects.requireNonNull(running.outcome);
    }

    BootstrapTask.CaughtUp catchUp(NodeId node, int partition) {
        return caughtUp(startCatchUp(node, partition), Duration.ofMinutes(5));
    }

    String failureOf(Running running) {
        await(() -> running.outcome != null, Duration.ofMinutes(1));
        assertThat(running.outcome).isInstanceOf(BootstrapTask.Failed.class);
        return ((BootstrapTask.Failed) Objects.requireNonNull(running.outcome)).reason();
    }

    void await(BooleanSupplier condition, Duration atMost) {
        if (!world.runUntil(condition, atMost)) {
            throw new AssertionError("condition not met within " + atMost.toSeconds() + " simulated seconds");
        }
        assertThat(world.violations()).isEmpty();
    }

    <M> List<M> sent(NodeId from, NodeId to, Class<M> kind) {
        return sent.stream()
                .filter(one -> one.from().equals(from) && one.to().equals(to) && kind.isInstance(one.message()))
                .map(one -> kind.cast(one.message()))
                .toList();
    }

    static WriteOutcome refused(Storage.StorageFault fault) {
        return new WriteOutcome.Refused(fault, "injected");
    }

    /** Returns a copy with the given rate limit and repair interval. */
    static SyncSettings withSchedule(SyncSettings base, long bytesPerSecond, Duration interval) {
        return new SyncSettings(
                base.shard(),
                base.shards(),
                bytesPerSecond,
                base.pageBytes(),
                base.requestTimeout(),
                base.minBackoff(),
                base.maxBackoff(),
                base.maxServed(),
                base.maxParked(),
                interval,
                base.purgeAfter(),
                base.replicas());
    }
}

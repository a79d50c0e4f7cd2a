package io.murmur.simulation;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Expiration;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ScanOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that all replicas of every partition converge (invariant 4). Reads the storage directly, so the check triggers
 * no read repair. Ignores tombstones and expired values that some replica may already have purged, because they are
 * never served.
 */
final class ConvergenceCheck {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(30);

    private final World world;
    private final Supplier<@Nullable Ring> rings;
    private String difference = "not checked yet";

    /**
     * Creates a check of the replicas in {@code world}.
     *
     * @param rings supplies the ring that all nodes use, or null while they disagree
     */
    ConvergenceCheck(World world, Supplier<@Nullable Ring> rings) {
        this.world = world;
        this.rings = rings;
    }

    /** A snapshot of one node's cells and purge boundaries. */
    private record ReplicaContents(TreeMap<Key, Cell> cells, long[] purgeBoundaries) {}

    /** Runs the simulation until all replicas are equal, and records a violation on timeout. */
    void await(Duration timeout) {
        if (await(
                timeout,
                "after faults end, all replicas converge without client traffic (invariant 4)",
                this::difference)) {
            world.count("replicas converged");
        }
    }

    /** Runs the simulation until members store only cells that they own, and records a violation on timeout. */
    void awaitCleanup(Duration timeout) {
        await(timeout, "after faults end, members remove the data that they do not own", this::unownedCell);
    }

    /** Describes a defect in the contents of the members, or returns null if there is none. */
    @FunctionalInterface
    private interface Check {
        @Nullable
        String defect(Ring ring, Map<NodeId, ReplicaContents> all);
    }

    private boolean await(Duration timeout, String invariant, Check check) {
        long endNanos = world.nowNanos() + timeout.toNanos();
        while (!passes(check)) {
            if (world.nowNanos() > endNanos) {
                world.violation(new Violation(invariant, difference));
                return false;
            }
            world.run(POLL_INTERVAL);
        }
        return true;
    }

    private @Nullable String unownedCell(Ring ring, Map<NodeId, ReplicaContents> all) {
        for (Map.Entry<NodeId, ReplicaContents> node : all.entrySet()) {
            for (Key key : node.getValue().cells().keySet()) {
                CacheSettings cache = ring.caches().get(Key.baseCache(key.cache()));
                int replicas = cache == null ? ring.replicas() : cache.replicas();
                if (!RangeTombstone.isKey(key)
                        && !ring.isOwner(node.getKey(), ring.partitionOf(key.slot()), replicas)) {
                    return world.formatter().of(node.getKey()) + " holds " + key;
                }
            }
        }
        return null;
    }

    private boolean passes(Check check) {
        Ring ring = rings.get();
        if (ring == null) {
            difference = "the ring is changing";
            return false;
        }
        Map<NodeId, ReplicaContents> all = new LinkedHashMap<>();
        List<NodeId> owners = ring.members().stream().map(member -> member.id()).toList();
        owners.forEach(id -> world.runInProcess(id, process -> {
            SimulatedProcess.Replica replica = process.replica();
            if (replica == null) {
                all.put(id, new ReplicaContents(new TreeMap<>(), new long[Slots.COUNT]));
            } else {
                scan(replica, contents -> all.put(id, contents));
            }
        }));
        if (!world.runUntil(() -> all.size() == owners.size(), SCAN_TIMEOUT)) {
            difference = "some replicas could not be scanned";
            return false;
        }
        String found = check.defect(ring, all);
        difference = found == null ? "" : found;
        return found == null;
    }

    private static void scan(SimulatedProcess.Replica replica, Consumer<ReplicaContents> callback) {
        TreeMap<Key, Cell> cells = new TreeMap<>();
        int[] pendingScans = {replica.storages().size()};
        for (Storage storage : replica.storages()) {
            storage.scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, outcome -> {
                if (outcome instanceof ScanOutcome.CellPage page) {
                    page.entries().forEach(entry -> cells.put(entry.key(), entry.cell()));
                    if (--pendingScans[0] == 0) {
                        callback.accept(new ReplicaContents(cells, purgeBoundaries(replica.purgeBoundaries())));
                    }
                }
            });
        }
    }

    private static long[] purgeBoundaries(PurgeBoundaries of) {
        long[] purgeBoundaries = new long[Slots.COUNT];
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            purgeBoundaries[slot] = of.of(slot);
        }
        return purgeBoundaries;
    }

    private @Nullable String difference(Ring ring, Map<NodeId, ReplicaContents> all) {
        List<CacheSettings> caches = new ArrayList<>(ClusterScenario.CACHES.values());
        caches.add(Caches.locks(ring));
        caches.add(Caches.locks(ring).withName(Caches.FUNCTIONS));
        for (int partition = 0; partition < ring.partitions(); partition++) {
            for (CacheSettings cache : caches) {
                String difference = difference(ring, partition, cache, all);
                if (difference != null) {
                    return difference;
                }
            }
        }
        return null;
    }

    private @Nullable String difference(
            Ring ring, int partition, CacheSettings cache, Map<NodeId, ReplicaContents> all) {
        List<NodeId> owners = ring.owners(partition, ring.replication(cache).current());
        int first = ring.firstSlot(partition);
        int last = first + ring.slotsPerPartition() - 1;
        List<Map<Key, Cell>> contents = new ArrayList<>();
        for (NodeId owner : owners) {
            Map<Key, Cell> served = new TreeMap<>();
            Objects.requireNonNull(all.get(owner)).cells().forEach((key, cell) -> {
                boolean isWithin = key.slot() >= first
                        && key.slot() <= last
                        && Key.baseCache(key.cache()).equals(cache.name());
                if (isWithin && !PurgeBoundaries.isPurgeable(cell, maxPurgeBoundary(all, owners, key.slot()))) {
                    served.put(key, cell);
                }
            });
            contents.add(served);
        }
        for (int i = 1; i < owners.size(); i++) {
            if (!withStubs(contents.get(i)).equals(withStubs(contents.get(0)))) {
                return "partition " + partition + ": " + world.formatter().of(owners.get(0)) + " holds "
                        + contents.get(0) + ", " + world.formatter().of(owners.get(i)) + " holds " + contents.get(i);
            }
        }
        return null;
    }

    /** Replaces all expiring values with their stubs, because replicas compact at different times. */
    private static Map<Key, Cell> withStubs(Map<Key, Cell> cells) {
        Map<Key, Cell> result = new TreeMap<>(cells);
        result.replaceAll((key, cell) -> cell instanceof Cell.Live live && live.expiresAtMillis() != Cell.NEVER
                ? ExpiredStub.of(live, Expiration.Cause.KEY)
                : cell);
        return result;
    }

    private static long maxPurgeBoundary(Map<NodeId, ReplicaContents> all, List<NodeId> owners, int slot) {
        return owners.stream()
                .mapToLong(owner -> Objects.requireNonNull(all.get(owner)).purgeBoundaries()[slot])
                .max()
                .orElse(PurgeBoundaries.NONE);
    }
}

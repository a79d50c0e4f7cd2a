package io.murmur.simulation;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ScanOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks the key count of each node (as for INFO) against its stored cells, and that of the cluster (as for DBSIZE)
 * against listings. No writes may be in flight.
 */
final class KeyCountCheck {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final World world;
    private final List<String> differences = new ArrayList<>();
    private int pendingCounts;

    KeyCountCheck(World world) {
        this.world = world;
    }

    /** Queries every node, and records a violation for wrong or missing counts. */
    void run() {
        for (NodeId node : world.nodes()) {
            for (CacheSettings cache : ClusterScenario.CACHES.values()) {
                pendingCounts++;
                world.runInProcess(node, process -> count(node, process, cache.name()));
            }
        }
        for (CacheSettings cache : ClusterScenario.CACHES.values()) {
            pendingCounts++;
            world.runInProcess(world.nodes().getFirst(), process -> countInCluster(process, cache.name()));
        }
        if (!world.runUntil(() -> pendingCounts == 0, TIMEOUT.multipliedBy(4))) {
            differences.add(pendingCounts + " key counts were not reported");
        }
        differences.forEach(difference -> world.violation(new Violation("key counts are correct", difference)));
    }

    /** Values may expire at any time, so the count must lie between the sizes of an earlier and a later listing. */
    private void countInCluster(SimulatedProcess process, String cache) {
        process.list(
                cache,
                TIMEOUT,
                before -> process.countInCluster(
                        cache,
                        TIMEOUT,
                        count -> process.list(cache, TIMEOUT, after -> compareWithListings(before, count, after))));
    }

    private void compareWithListings(@Nullable List<Key> before, long count, @Nullable List<Key> after) {
        pendingCounts--;
        if (before != null && after != null && count >= 0) {
            world.count("cluster counts checked");
            if (count > before.size() || count < after.size()) {
                differences.add(
                        "the cluster counts " + count + " keys between the listings " + before + " and " + after);
            }
        }
    }

    private void count(NodeId node, SimulatedProcess process, String cache) {
        SimulatedProcess.Replica replica = process.replica();
        if (replica == null) {
            pendingCounts--;
            return;
        }
        long[] stored = {0, 0};
        int[] pendingScans = {replica.storages().size()};
        for (Storage storage : replica.storages()) {
            storage.scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, outcome -> {
                if (outcome instanceof ScanOutcome.CellPage page) {
                    page.entries().stream()
                            .filter(entry ->
                                    entry.key().isEntry() && entry.key().cache().equals(cache))
                            .forEach(entry -> {
                                if (entry.cell() instanceof Cell.Live live) {
                                    stored[live.expiresAtMillis() == Cell.NEVER ? 0 : 1]++;
                                }
                            });
                }
                if (--pendingScans[0] == 0) {
                    process.count(cache, counted -> compare(node, cache, counted, stored));
                }
            });
        }
    }

    /** Compares a reported count with the stored values. Values with a TTL may or may not have expired. */
    private void compare(NodeId node, String cache, long counted, long[] stored) {
        pendingCounts--;
        if (counted < stored[0] || counted > stored[0] + stored[1]) {
            differences.add(world.formatter().of(node) + " counts " + counted + " keys of " + cache + " and holds "
                    + stored[0] + ", and " + stored[1] + " that expire");
        }
    }
}

package io.murmur.simulation;

import io.murmur.cluster.Storage;
import io.murmur.cluster.Storage.ScanOutcome;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Numbers of keys that nodes tell, as for DBSIZE, against what they hold. When nothing is written. */
final class CountCheck {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final World world;
    private final List<String> differences = new ArrayList<>();
    private int missing;

    CountCheck(World world) {
        this.world = world;
    }

    /** Asks every node that is up, and notes what it has told wrongly as violations. */
    void run() {
        for (NodeId node : world.nodes()) {
            for (CacheSettings cache : ClusterScenario.CACHES.values()) {
                missing++;
                world.look(node, process -> count(node, process, cache.name()));
            }
        }
        if (!world.runUntil(() -> missing == 0, PATIENCE)) {
            differences.add(missing + " counts were not told");
        }
        differences.forEach(difference -> world.violation(new Violation("a node counts its keys right", difference)));
    }

    private void count(NodeId node, SimulatedProcess process, String cache) {
        SimulatedProcess.Replica replica = process.replica();
        if (replica == null) {
            missing--;
            return;
        }
        long[] held = {0, 0};
        int[] unread = {replica.storages().size()};
        for (Storage storage : replica.storages()) {
            storage.scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, outcome -> {
                if (outcome instanceof ScanOutcome.Page page) {
                    page.entries().stream()
                            .filter(entry -> entry.key().cache().equals(cache))
                            .forEach(entry -> {
                                if (entry.cell() instanceof Cell.Live live) {
                                    held[live.expiresAtMillis() == Cell.NEVER ? 0 : 1]++;
                                }
                            });
                }
                if (--unread[0] == 0) {
                    process.count(cache, counted -> compare(node, cache, counted, held));
                }
            });
        }
    }

    /** Of those that expire some may have done so. */
    private void compare(NodeId node, String cache, long counted, long[] held) {
        missing--;
        if (counted < held[0] || counted > held[0] + held[1]) {
            differences.add(world.names().of(node) + " counts " + counted + " keys of " + cache + " and holds "
                    + held[0] + ", and " + held[1] + " that expire");
        }
    }
}

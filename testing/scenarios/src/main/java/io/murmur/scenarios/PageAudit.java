package io.murmur.scenarios;

import io.murmur.datatypes.page.PageKeys;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import io.murmur.spi.Storage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Compares the pages and owner records in the storage of some nodes with those that their roots need. */
record PageAudit(World world, List<NodeId> nodes) {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** Runs the simulation until no page is missing or orphaned, and returns the violations left at the timeout. */
    List<Violation> await(Duration timeout) {
        long endNanos = world.nowNanos() + timeout.toNanos();
        List<Violation> violations = check(values());
        while (!violations.isEmpty() && world.nowNanos() < endNanos) {
            world.run(POLL_INTERVAL);
            violations = check(values());
        }
        return violations;
    }

    /** Returns the newest value of each key, including the keys of system caches. */
    Map<Key, TypedValue> values() {
        Map<Key, Cell> newest = new TreeMap<>();
        int[] pending = {nodes.size()};
        long[] wallMillis = {0};
        for (NodeId node : nodes) {
            world.runInProcess(node, process -> {
                wallMillis[0] = ((MurmurProcess) process).engine().clock().wallMillis();
                List<Storage> storages = ((MurmurProcess) process).replica().storages();
                pending[0] += storages.size() - 1;
                storages.forEach(storage -> storage.scan(0, Slots.COUNT - 1, null, Integer.MAX_VALUE, outcome -> {
                    ((Storage.ScanOutcome.CellPage) outcome)
                            .entries()
                            .forEach(entry -> newest.merge(entry.key(), entry.cell(), Cell::mergePresent));
                    pending[0]--;
                }));
            });
        }
        if (!world.runUntil(() -> pending[0] == 0, Duration.ofSeconds(30))) {
            world.violation(new Violation("after faults end, nodes return", "some replicas could not be scanned"));
        }
        Map<Key, TypedValue> values = new TreeMap<>();
        newest.forEach((key, cell) -> {
            Cell.Live live = Cell.visible(cell, wallMillis[0]);
            if (live != null) {
                values.put(key, live.value());
            }
        });
        return values;
    }

    /** Returns the missing and orphaned pages among some values. */
    static List<Violation> check(Map<Key, TypedValue> values) {
        Set<Key> unused = new TreeSet<>(values.keySet());
        unused.removeIf(key -> PageKeys.collectionOf(key) == null);
        List<Violation> violations = new ArrayList<>();
        values.forEach((key, value) -> {
            if (!value.isPaged()) {
                return;
            }
            StoredRoot root = StoredRoot.of(value);
            unused.remove(PageKeys.owner(key.cache(), root.id()));
            Map<PageName, byte[]> inline =
                    root.inlinePages().stream().collect(Collectors.toMap(Page::name, Page::content));
            Deque<PageName> pending = new ArrayDeque<>(root.references());
            while (!pending.isEmpty()) {
                PageName name = pending.remove();
                Key pageKey = PageKeys.of(key.cache(), name);
                unused.remove(pageKey);
                TypedValue stored = values.get(pageKey);
                byte[] content = inline.getOrDefault(name, stored == null ? null : stored.bytes());
                if (content == null) {
                    violations.add(new Violation("no reachable page is missing", name + " at " + key));
                } else {
                    pending.addAll(new Page(name, content).references());
                }
            }
        });
        unused.stream()
                .limit(3)
                .forEach(key -> violations.add(new Violation(
                        "no page is orphaned",
                        Objects.toString(PageKeys.nameOf(key), "the owner record of " + PageKeys.collectionOf(key)))));
        return violations;
    }
}

package io.murmur.simulation.listappend;

import io.murmur.simulation.listappend.DependencyGraph.Dependency;
import io.murmur.simulation.listappend.DependencyGraph.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that a history is strictly serializable: some order of its transactions explains all reads, and agrees with
 * real time and with the order of each lane.
 *
 * <p>Every reported anomaly is real. An anomaly can be missed if the history does not show the order of the writes
 * involved, because they were overwritten unread, or were concurrent blind writes or deletions. A workload should
 * therefore only append to some of its keys, and read all keys at the end.
 *
 * <p>The check takes O(n log n) time for n operations and elements read, if each key has few deletions.
 */
public final class ListAppendCheck {

    private ListAppendCheck() {}

    /**
     * Returns at most one anomaly for each key and each failed write, and one cycle.
     *
     * @param history all transactions, including those in flight. Those of one connection are in the order of sending
     * @throws IllegalArgumentException if an element is written to a key twice
     */
    public static List<Anomaly> check(List<ListTransaction> history) {
        List<Anomaly> anomalies = new ArrayList<>();
        DependencyGraph graph = new DependencyGraph();
        DependencyGraph.Timeline realTime = graph
        .new Timeline(history.stream().map(ListTransaction::latestNanos).toList());
        Map<String, VersionOrder> orders = new LinkedHashMap<>();
        Map<String, LaneOrder> lanes = new HashMap<>();
        for (ListTransaction transaction : history) {
            Node firstEffect = graph.newNode(transaction);
            Node node = transaction.isRepeatable() ? graph.newNode(transaction) : firstEffect;
            if (transaction.isRepeatable()) {
                firstEffect.precede(node);
            }
            realTime.addAfterEarlierPoints(firstEffect, transaction.startNanos());
            node.precede(realTime.at(transaction.latestNanos()), Dependency.REAL_TIME, "");
            for (String lane : transaction.position().lanes()) {
                lanes.computeIfAbsent(lane, ignored -> new LaneOrder(anomalies)).add(transaction, firstEffect);
            }

            Map<String, KeyAccess> accesses = new LinkedHashMap<>();
            for (ListOperation operation : transaction.operations()) {
                accesses.computeIfAbsent(operation.key(), key -> new KeyAccess(transaction, firstEffect, node))
                        .add(operation);
            }
            accesses.forEach((key, access) -> orders.computeIfAbsent(key, k -> new VersionOrder(k, graph, anomalies))
                    .add(access));
        }
        orders.values().forEach(VersionOrder::infer);
        graph.findCycle().ifPresent(anomalies::add);
        return anomalies;
    }
}

package io.murmur.simulation.listappend;

import io.murmur.simulation.listappend.DependencyGraph.Dependency;
import io.murmur.simulation.listappend.DependencyGraph.Node;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Orders the transactions of one connection around its {@linkplain ListTransaction#isBarrier barriers}. Only a
 * committed transaction precedes others, because one with an unknown outcome may take effect at any later time.
 */
final class BarrierOrder {

    private final List<Node> sinceBarrier = new ArrayList<>();
    private @Nullable Node barrier;

    /** Adds the connection's next transaction, with the node of its first effect. */
    void add(ListTransaction transaction, Node node) {
        if (barrier != null) {
            barrier.precede(node, Dependency.BARRIER, "");
        }
        if (transaction.isBarrier()) {
            sinceBarrier.forEach(earlier -> earlier.precede(node, Dependency.BARRIER, ""));
        }
        if (transaction.isCommitted() && transaction.isBarrier()) {
            barrier = node;
            sinceBarrier.clear();
        } else if (transaction.isCommitted()) {
            sinceBarrier.add(node);
        }
    }
}

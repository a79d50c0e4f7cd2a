package io.murmur.simulation.listappend;

import io.murmur.simulation.listappend.DependencyGraph.Dependency;
import io.murmur.simulation.listappend.DependencyGraph.Node;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Orders the transactions of one {@linkplain ListTransaction.Position lane}.
 *
 * <p>A committed transaction precedes all later ones. A write with an unknown outcome precedes only the rest of its
 * packet. If it never takes effect, the graph places it after all reads, so no later write of that packet can have been
 * read either. Thus a prefix of the packet's writes takes effect.
 */
final class LaneOrder {

    private final List<Anomaly> anomalies;
    private @Nullable Node lastCommitted;
    private long packet;
    private @Nullable Node unknownWrite;
    private @Nullable ListTransaction failedWrite;

    /** Creates an empty lane. Anomalies other than cycles are added to the given list. */
    LaneOrder(List<Anomaly> anomalies) {
        this.anomalies = anomalies;
    }

    /** Adds the lane's next transaction, with the node of its first effect. */
    void add(ListTransaction transaction, Node node) {
        if (lastCommitted != null) {
            lastCommitted.precede(node, Dependency.LANE, "");
        }
        if (transaction.isCommitted()) {
            lastCommitted = node;
        }
        if (packet != transaction.position().packet()) {
            packet = transaction.position().packet();
            unknownWrite = null;
            failedWrite = null;
        }
        if (unknownWrite != null && !transaction.operations().isEmpty()) {
            unknownWrite.precede(node, Dependency.LANE, "");
        }
        if (!transaction.operations().stream().allMatch(ListOperation.Read.class::isInstance)) {
            addWrite(transaction, node);
        }
    }

    private void addWrite(ListTransaction write, Node node) {

        switch (write.outcome()) {
            case UNKNOWN -> unknownWrite = node;
            case ABORTED -> failedWrite = write;
            case COMMITTED -> {
                if (failedWrite != null) {
                    anomalies.add(new Anomaly(
                            Anomaly.Kind.NOT_A_PREFIX,
                            write.name() + " has committed, although " + failedWrite.name() + " had failed before it"));
                    failedWrite = null;
                }
            }
        }
    }
}

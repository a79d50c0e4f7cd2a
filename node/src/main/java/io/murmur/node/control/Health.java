package io.murmur.node.control;

import io.murmur.model.NodeId;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The health of a node, and of the cluster as that node sees it. Do not evaluate it on an event loop.
 *
 * @param problem why this node does not work properly, or null if it does
 * @param isConnecting whether this node has just started, and has yet to connect to some member
 * @param availability null if this node has no ring
 */
public record Health(
        @Nullable String problem,
        boolean isConnecting,
        @Nullable Availability availability) {

    /** Returns why this node should get no client traffic, or null if it is ready. A node that is still connecting is not ready, so that a rolling restart does not stop the next node too early. */
    public @Nullable String notReadyReason() {
        return problem == null && isConnecting ? "connecting to the other members" : problem;
    }

    /** Returns why this node cannot serve every key at its cache's default consistency levels, or null if it can. */
    public @Nullable String unavailableReason() {
        return problem != null || availability == null ? problem : availability.unavailableReason();
    }

    /** Returns the health if the given nodes did not count as replicas. */
    public Health without(Set<NodeId> nodes) {
        return new Health(problem, isConnecting, availability == null ? null : availability.without(nodes));
    }

    /** Returns why a node must not be stopped now, or null if that is safe. This node counts as a replica only if it has no problem. */
    public @Nullable String stopBlocker(NodeId node) {
        if (availability == null) {
            return null;
        }
        return (problem == null ? availability : availability.withoutSelf()).stopBlocker(node);
    }
}

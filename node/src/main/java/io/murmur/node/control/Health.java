package io.murmur.node.control;

import io.murmur.model.NodeId;
import io.murmur.quorum.plan.Availability;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The health of a node, and of the cluster as that node sees it. Do not evaluate it on an event loop.
 *
 * @param problem why this node does not work properly, or null if it does
 * @param isConnecting whether this node has just started, and has yet to connect to some member
 * @param availability null if this node has no ring
 * @param excluded the reachable peers that do not count as replicas, each with a reason such as "is not ready"
 */
public record Health(
        @Nullable String problem,
        boolean isConnecting,
        @Nullable Availability availability,
        Map<NodeId, String> excluded) {

    /** Returns why this node should get no client traffic, or null if it is ready. A node that is still connecting is not ready, so that a rolling restart does not stop the next node too early. */
    public @Nullable String notReadyReason() {
        return problem == null && isConnecting ? "connecting to the other members" : problem;
    }

    /** Returns why this node cannot serve every key at its cache's default consistency levels, or null if it can. */
    public @Nullable String unavailableReason() {
        return problem != null ? problem : missingQuorum();
    }

    /** Describes a partition of which this node reaches too few replicas, or returns null if there is none. */
    public @Nullable String missingQuorum() {
        return availability == null ? null : explain(availability, Availability::unavailableReason);
    }

    /** Returns the health without counting on the peers that have not answered a ping. */
    Health withSilent(Set<NodeId> silent) {
        Map<NodeId, String> all = new HashMap<>(excluded);
        silent.forEach(node -> all.put(node, "does not answer"));
        return new Health(problem, isConnecting, availability, all);
    }

    /** Returns why a node must not be stopped now, or null if that is safe. This node counts as a replica only if it has no problem. */
    public @Nullable String stopBlocker(NodeId node) {
        if (availability == null) {
            return null;
        }
        return explain(problem == null ? availability : availability.withoutSelf(), view -> view.stopBlocker(node));
    }

    /** Runs a check without the excluded peers, and names them in its result. */
    private @Nullable String explain(Availability view, Function<Availability, @Nullable String> check) {
        if (excluded.isEmpty()) {
            return check.apply(view);
        }
        String reason = check.apply(view.without(excluded.keySet()));
        return reason == null
                ? null
                : view.participants().stream()
                        .filter(member -> excluded.containsKey(member.id()))
                        .map(member -> member.name() + " " + excluded.get(member.id()))
                        .sorted()
                        .collect(Collectors.joining(", ", reason + " (", ")"));
    }
}

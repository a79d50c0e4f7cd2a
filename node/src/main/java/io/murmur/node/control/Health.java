package io.murmur.node.control;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.murmur.gossip.PingRoute;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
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
 * @param cutLinks for other live members, the members that they cannot reach
 * @param restartBlockers why a node could not start again
 */
public record Health(
        @Nullable String problem,
        boolean isConnecting,
        @Nullable Availability availability,
        Map<NodeId, String> excluded,
        SetMultimap<NodeId, NodeId> cutLinks,
        Map<NodeId, String> restartBlockers) {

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

    /** Returns how many further nodes may fail before a {@link #missingQuorum}. */
    public int toleratedFailures() {
        if (availability == null) {
            return 0;
        }
        return (problem == null ? availability : availability.withoutSelf())
                .without(excluded.keySet())
                .toleratedFailures();
    }

    /** Returns the health without counting on the peers and links that have not answered a ping. */
    Health withSilent(Set<PingRoute> silent) {
        Map<NodeId, String> allExcluded = new HashMap<>(excluded);
        SetMultimap<NodeId, NodeId> allCutLinks = HashMultimap.create(cutLinks);
        for (PingRoute route : silent) {
            if (route.isDirect()) {
                allExcluded.put(route.via(), "does not answer");
            } else if (!silent.contains(new PingRoute(route.via(), route.via()))) {
                allCutLinks.put(route.via(), route.target());
            }
        }
        return new Health(problem, isConnecting, availability, allExcluded, allCutLinks, restartBlockers);
    }

    /**
     * Returns why a node must not be stopped now, or null if that is safe. Every live member must keep its quorums. This
     * node counts as a replica only if it has no problem.
     */
    public @Nullable String stopBlocker(NodeId node) {
        if (availability == null || restartBlockers.containsKey(node)) {
            return restartBlockers.get(node);
        }
        Availability working = problem == null ? availability : availability.withoutSelf();
        String reason = explain(working, view -> view.stopBlocker(node));
        if (reason != null) {
            return reason;
        }
        for (Member member : availability.participants()) {
            Set<NodeId> cutOff = cutLinks.get(member.id());
            reason = cutOff.isEmpty() ? null : explain(working.without(cutOff), view -> view.stopBlocker(node));
            if (reason != null) {
                return reason + " (as seen by " + member.name() + ", which has a cut link)";
            }
        }
        return null;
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

package io.murmur.cli.admin;

import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import io.murmur.node.http.api.SafeToStop;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Determines which members may be stopped. Combines the views of all live members, because only a node itself knows
 * which replicas it reaches. No view counts on a member that is not ready or does not answer its peers.
 */
final class StopSafety {

    private final ClusterStatus status;

    /** The first reason against stopping each member, by node id. */
    private final Map<String, String> blockers = new HashMap<>();

    /** The names of the live members whose view is missing. */
    private final List<String> unanswered = new ArrayList<>();

    private StopSafety(ClusterStatus status) {
        this.status = status;
    }

    /** Queries the contacted node, and the other live members in {@code status}. */
    static StopSafety query(AdminHttpClient client, ClusterStatus status) throws IOException, InterruptedException {
        StopSafety safety = new StopSafety(status);
        safety.add(client.safeToStop());
        for (NodeStatus member : status.participants()) {
            if (member.isAlive() && !member.name().equals(status.node())) {
                try {
                    safety.add(client.safeToStop(member));
                } catch (IOException e) {
                    safety.unanswered.add(member.name());
                }
            }
        }
        return safety;
    }

    private void add(SafeToStop view) {
        for (SafeToStop.Verdict node : view.nodes()) {
            if (!node.safe()) {
                blockers.putIfAbsent(node.id(), String.valueOf(node.reason()));
            }
        }
    }

    /**
     * Returns why a node must not be stopped now, or null if that is safe.
     *
     * @param node a name or an id
     * @throws IOException if the contacted node has no ring or does not know the node
     */
    @Nullable
    String blocker(String node) throws IOException {
        if (status.epoch() == 0) {
            throw new IOException("'" + status.node() + "' has no ring yet; specify a member with --http");
        }
        // A member can have the same name as a node that has left.
        List<String> ids = status.nodes().stream()
                .filter(known -> known.name().equals(node) || known.id().equals(node))
                .map(NodeStatus::id)
                .toList();
        if (ids.isEmpty()) {
            throw new IOException("there is no node '" + node + "'; './murmur status' lists the nodes");
        }
        return ids.stream()
                .map(blockers::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Prints the result for all running members. */
    void print(PrintWriter out) {
        status.participants().stream()
                .filter(NodeStatus::isGossiping)
                .collect(Collectors.groupingBy(
                        member -> blockers.getOrDefault(member.id(), ""),
                        TreeMap::new,
                        Collectors.mapping(NodeStatus::name, Collectors.joining(", "))))
                .forEach((reason, names) -> out.println(
                        reason.isEmpty()
                                ? "Safe to stop, one at a time: " + names
                                : "Not safe to stop " + names + ": " + reason));
        printUnanswered(out);
    }

    /** Prints which members could not be queried, if any. */
    void printUnanswered(PrintWriter out) {
        if (!unanswered.isEmpty()) {
            out.println("Not confirmed by " + String.join(", ", unanswered) + " (unreachable HTTP port)");
        }
    }
}

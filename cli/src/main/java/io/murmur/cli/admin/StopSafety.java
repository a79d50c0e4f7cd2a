package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Determines which members may be stopped. Combines the views of all live members, because only a node itself knows
 * whether it is ready and which replicas it reaches. A member that is not ready or does not answer is not counted on.
 */
final class StopSafety {

    private final ClusterStatus status;

    /** The first reason against stopping each member, by node id. */
    private final Map<String, String> blockers = new HashMap<>();

    /** Describes each running member that does not count as a replica, by node id. */
    private final Map<String, String> excluded = new LinkedHashMap<>();

    private StopSafety(ClusterStatus status) {
        this.status = status;
    }

    /** Queries the contacted node, and the other live members in {@code status}. */
    static StopSafety query(AdminHttpClient client, ClusterStatus status) throws IOException, InterruptedException {
        StopSafety safety = new StopSafety(status);
        JsonNode contactedView = client.safeToStop();
        safety.add(contactedView);
        for (ClusterStatus.NodeStatus member : safety.members()) {
            if (member.name().equals(status.respondingNode())) {
                safety.excludeIfNotReady(member, contactedView);
            } else if (member.state().equals("alive")) {
                try {
                    JsonNode view = client.safeToStop(member);
                    safety.add(view);
                    safety.excludeIfNotReady(member, view);
                } catch (IOException e) {
                    safety.exclude(member, "its HTTP port " + member.http() + " does not answer");
                }
            } else if (member.isGossiping()) {
                safety.exclude(member, "it is " + member.state());
            }
        }
        if (!safety.excluded.isEmpty()) {
            safety.addViewWithoutExcluded(client);
        }
        return safety;
    }

    private void addViewWithoutExcluded(AdminHttpClient client) throws IOException, InterruptedException {
        try {
            add(client.safeToStopWithout(excluded.keySet()));
        } catch (AdminHttpClient.Refused e) {
            if (!e.isPermanent()) {
                throw e;
            }
            // A node of 0.2.0-rc.1 rejects the query. Its plain view holds only for stopping the sole excluded member.
            String reason = status.respondingNode() + " cannot check this without the members that are not counted on ("
                    + e.getMessage() + "); specify an upgraded node with --http";
            for (ClusterStatus.NodeStatus member : members()) {
                if (excluded.size() > 1 || !excluded.containsKey(member.id())) {
                    blockers.putIfAbsent(member.id(), reason);
                }
            }
        }
    }

    private void excludeIfNotReady(ClusterStatus.NodeStatus member, JsonNode view) {
        if (view.hasNonNull("problem")) {
            exclude(member, view.path("problem").asText());
        }
    }

    private void exclude(ClusterStatus.NodeStatus member, String reason) {
        excluded.put(member.id(), "Not counting on " + member.name() + ": " + reason);
    }

    private List<ClusterStatus.NodeStatus> members() {
        return status.nodes().stream()
                .filter(node -> !node.role().equals("none"))
                .toList();
    }

    private void add(JsonNode view) {
        for (JsonNode node : view.path("nodes")) {
            if (!node.path("safe").asBoolean()) {
                blockers.putIfAbsent(
                        node.path("id").asText(), node.path("reason").asText());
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
            throw new IOException("'" + status.respondingNode() + "' has no ring yet; specify a member with --http");
        }
        // A member can have the same name as a node that has left.
        List<String> ids = status.nodes().stream()
                .filter(known -> known.name().equals(node) || known.id().equals(node))
                .map(ClusterStatus.NodeStatus::id)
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
        members().stream()
                .filter(ClusterStatus.NodeStatus::isGossiping)
                .collect(Collectors.groupingBy(
                        member -> blockers.getOrDefault(member.id(), ""),
                        TreeMap::new,
                        Collectors.mapping(ClusterStatus.NodeStatus::name, Collectors.joining(", "))))
                .forEach((reason, names) -> out.println(
                        reason.isEmpty()
                                ? "Safe to stop, one at a time: " + names
                                : "Not safe to stop " + names + ": " + reason));
        printExcluded(out);
    }

    /** Prints the running members that do not count as replicas, and why. */
    void printExcluded(PrintWriter out) {
        excluded.values().forEach(out::println);
    }
}

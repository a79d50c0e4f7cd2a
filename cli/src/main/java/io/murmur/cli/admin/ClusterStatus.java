package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed response of a node's {@code /cluster} endpoint.
 *
 * @param epoch the node's ring epoch, or 0 if it has no ring
 * @param change the ring change in progress, or null
 * @param last the most recently ended change, or null
 * @param nodes all nodes known to the responding node
 */
record ClusterStatus(
        String cluster,
        String respondingNode,
        long epoch,
        @Nullable Change change,
        @Nullable Ended last,
        List<NodeStatus> nodes,
        JsonNode json) {

    /**
     * A ring change, identified by its kind and subject.
     *
     * @param description human-readable description
     * @param behind names of the nodes that are still receiving data
     */
    record Change(String description, String kind, String subject, List<String> behind) {

        static Change of(JsonNode response) {
            List<String> behind = new ArrayList<>();
            response.path("behind").forEach(name -> behind.add(name.asText()));
            behind.sort(null);
            return new Change(
                    response.path("what").asText(),
                    response.path("kind").asText(),
                    response.path("subject").asText(),
                    behind);
        }

        boolean isSame(@Nullable Change other) {
            return other != null && other.kind.equals(kind) && other.subject.equals(subject);
        }
    }

    /**
     * A ring change that has ended.
     *
     * @param epoch epoch of the first ring after the change
     * @param isDone true if completed, false if aborted
     */
    record Ended(Change change, long epoch, boolean isDone) {}

    /**
     * The status of one node.
     *
     * @param state the failure detector's state, or left or stopped
     * @param role member, joining, leaving or none
     * @param share fraction of all partition replicas, 0 to 1
     * @param done partitions received, out of {@code total}; other nodes report 0 until all are received
     * @param lastFailure reason for the last retry of a partition transfer, or empty
     */
    record NodeStatus(
            String name,
            String id,
            String address,
            String http,
            String state,
            String role,
            String region,
            String zone,
            int weight,
            int partitions,
            double share,
            long loadBytes,
            double phi,
            long epoch,
            boolean votes,
            long done,
            long total,
            String lastFailure) {

        boolean isGossiping() {
            return state.equals("alive") || state.equals("suspect") || state.equals("unreachable");
        }
    }

    /** Returns the number of partitions that the current change has transferred, out of {@link #total}. */
    long done() {
        return nodes.stream().mapToLong(NodeStatus::done).sum();
    }

    long total() {
        return nodes.stream().mapToLong(NodeStatus::total).sum();
    }

    static ClusterStatus of(JsonNode response) throws IOException {
        if (!response.has("nodes")) {
            throw new IOException("unexpected response from /cluster: the field 'nodes' is missing");
        }
        JsonNode change = response.get("change");
        List<NodeStatus> lines = new ArrayList<>();
        for (JsonNode node : response.get("nodes")) {
            lines.add(new NodeStatus(
                    node.path("name").asText(),
                    node.path("id").asText(),
                    node.path("address").asText(),
                    node.path("http").asText(),
                    node.path("state").asText(),
                    node.path("role").asText(),
                    node.path("region").asText(),
                    node.path("zone").asText(),
                    node.path("weight").asInt(),
                    node.path("partitions").asInt(),
                    node.path("share").asDouble(),
                    node.path("loadBytes").asLong(),
                    node.path("phi").asDouble(),
                    node.path("epoch").asLong(),
                    node.path("votes").asBoolean(),
                    node.path("catchUp").path("done").asLong(),
                    node.path("catchUp").path("inAll").asLong(),
                    node.path("catchUp").path("lastFailure").asText("")));
        }
        lines.sort(Comparator.comparing(NodeStatus::name).thenComparing(NodeStatus::id));
        JsonNode last = response.path("lastChange");
        return new ClusterStatus(
                response.path("cluster").asText(),
                response.path("node").asText(),
                response.path("epoch").asLong(),
                change == null || change.isNull() ? null : Change.of(change),
                last.isObject()
                        ? new Ended(
                                Change.of(last),
                                last.path("epoch").asLong(),
                                last.path("done").asBoolean())
                        : null,
                lines,
                response);
    }
}

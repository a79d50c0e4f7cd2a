package io.murmur.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.model.Units;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import java.io.IOException;
import java.util.Locale;

/** Demo step that starts a fourth node after 20% of the requests and tracks its join. */
final class NodeJoinStep {

    /** During a ring change, each status takes the node several milliseconds. */
    private static final long POLL_NANOS = 500_000_000;

    private final LocalCluster cluster;
    private final int newNode;
    private final DemoOutput report;
    private final int startAt;
    private long startedNanos;
    private long polledNanos = System.nanoTime();
    private long joinedAfterMillis;
    private String ownership = "";
    private Stage stage = Stage.BEFORE;

    private enum Stage {
        BEFORE,
        JOINING,
        JOINED
    }

    NodeJoinStep(LocalCluster cluster, int newNode, int requests, DemoOutput report) {
        this.cluster = cluster;
        this.newNode = newNode;
        this.report = report;
        this.startAt = requests / 5;
    }

    boolean hasJoined() {
        return stage == Stage.JOINED;
    }

    String summary() {
        return "node %s joined in %s and owns %s"
                .formatted(LocalCluster.name(newNode), Units.millis(joinedAfterMillis), ownership);
    }

    /** Starts the new node once enough requests have completed. Later calls check whether it has joined. */
    void advance(int done) throws IOException, InterruptedException {
        if (stage == Stage.BEFORE && done >= startAt) {
            startedNanos = System.nanoTime();
            cluster.start(newNode);
            stage = Stage.JOINING;
            report.line("  %,10d requests: starting new node %s", done, LocalCluster.name(newNode));
        } else if (stage == Stage.JOINING && System.nanoTime() - polledNanos > POLL_NANOS && isMember()) {
            report.line("  %,10d requests: %s", done, summary());
        }
    }

    /** Waits for a join that is still in progress when the replay ends. */
    void awaitEnd() throws IOException, InterruptedException {
        if (stage == Stage.JOINING) {
            cluster.await("node " + LocalCluster.name(newNode) + " has not joined", this::isMember);
        }
    }

    private boolean isMember() throws IOException, InterruptedException {
        JsonNode page = cluster.getJson(newNode, "/cluster");
        polledNanos = System.nanoTime();
        ClusterStatus status = page == null ? null : ApiJson.read(page, ClusterStatus.class);
        if (status != null && status.change() == null) {
            for (NodeStatus node : status.nodes()) {
                if (node.name().equals(LocalCluster.name(newNode))
                        && node.role().equals("member")) {
                    joinedAfterMillis = (System.nanoTime() - startedNanos) / 1_000_000;
                    ownership = String.format(
                            Locale.ROOT,
                            "%d partitions (%.0f %% of all replicas)",
                            node.partitions(),
                            node.share() * 100);
                    stage = Stage.JOINED;
                    return true;
                }
            }
        }
        return false;
    }
}

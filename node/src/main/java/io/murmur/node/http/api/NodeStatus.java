package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.Nulls;
import io.murmur.peer.EndpointLoad.Vitals;
import org.jspecify.annotations.Nullable;

/**
 * One node in a {@link ClusterStatus}.
 *
 * @param state the failure detector's state, or left, stopped or {@link #UNKNOWN}
 * @param gossip null if the state is unknown
 * @param role member, joining, leaving or none
 * @param share fraction of all partition replicas, 0 to 1
 * @param catchUp null unless the node receives partitions in the current ring change
 */
public record NodeStatus(
        String name,
        String id,
        String address,
        String region,
        String zone,
        int weight,
        String state,
        @JsonUnwrapped @Nullable Gossip gossip,
        String role,
        int partitions,
        double share,
        boolean votes,
        @JsonInclude(Include.NON_NULL) @Nullable CatchUp catchUp) {

    /** The state of a node that has not been seen in gossip. */
    public static final String UNKNOWN = "unknown";

    /** The gossip state of a node. The address of a disabled port is empty. */
    public record Gossip(
            String http,
            String resp,
            long storedBytes,
            long requestsPerSecond,
            double p99Seconds,
            long hints,
            @JsonInclude(Include.NON_NULL) @Nullable Vitals vitals,
            double phi,
            long epoch,
            String release,
            int oldestVersion,
            int newestVersion,
            long sinceMillis) {}

    /**
     * The partitions that a node has received.
     *
     * @param partitionsDone null if the node has not reported its progress yet
     * @param retry reported only by the receiving node itself
     */
    public record CatchUp(
            @JsonInclude(Include.NON_NULL) @Nullable Integer partitionsDone,
            @JsonUnwrapped @Nullable Retry retry,
            int partitions) {}

    /** The reason for the last retry of a partition transfer, if there was one. */
    public record Retry(
            @JsonSetter(nulls = Nulls.SET) @Nullable String lastError) {}

    public NodeStatus {
        gossip = state.equals(UNKNOWN) ? null : gossip;
    }

    public boolean isAlive() {
        return state.equals("alive");
    }

    public boolean isGossiping() {
        return isAlive() || state.equals("suspect") || state.equals("unreachable");
    }

    /** Returns the HTTP address, or an empty string if it is unknown. */
    public String http() {
        return gossip == null ? "" : gossip.http();
    }

    /** Returns the number of received partitions, out of {@link #total}. */
    public int done() {
        return catchUp == null || catchUp.partitionsDone() == null ? 0 : catchUp.partitionsDone();
    }

    public int total() {
        return catchUp == null ? 0 : catchUp.partitions();
    }

    public @Nullable String lastError() {
        return catchUp == null || catchUp.retry() == null
                ? null
                : catchUp.retry().lastError();
    }
}

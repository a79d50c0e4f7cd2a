package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /ring}.
 *
 * @param owners the names of the owners of each partition
 * @param nextOwners the owners after the current change; empty if there is none
 */
public record RingStatus(
        String clusterId,
        long epoch,
        int clusterVersion,
        int partitions,
        int replicas,
        List<String> voters,
        ChangeStatus.@Nullable Running change,
        List<Fenced> fenced,
        List<Participant> members,
        List<List<String>> owners,
        @JsonInclude(Include.NON_EMPTY) List<List<String>> nextOwners) {

    /** A node that a recovery has excluded. */
    public record Fenced(String id, String name) {}

    /** A member or a joining node, and how many partitions it owns. */
    public record Participant(
            String id,
            String name,
            String address,
            String region,
            String zone,
            int weight,
            int partitions,
            int firstOwnerOf,
            @JsonInclude(Include.NON_NULL) @Nullable Integer nextPartitions) {}

    /**
     * The response of {@code POST /ring/create}.
     *
     * @param waiting why the node has no ring yet, or null if it has one
     */
    public record Creation(@Nullable String waiting) {}

    /** The response of {@code POST /upgrade/finalize}. */
    public record Finalized(int clusterVersion, long epoch) {}
}

package io.murmur.node.http.api;

import java.util.List;

/**
 * The response of {@code /repairs/ID}.
 *
 * @param partitionsDone the number of partitions that are completed or incomplete
 * @param partitionsCompleted the number of partitions whose replicas are now all in sync
 */
public record RepairStatus(
        String node,
        long id,
        int partitions,
        int partitionsDone,
        boolean finished,
        int partitionsCompleted,
        int partitionsDiffering,
        long keysRepairedHere,
        long keysPushed,
        List<Incomplete> incomplete) {

    /** The partitions that could not be repaired for one reason. */
    public record Incomplete(String reason, List<Integer> partitions) {}
}

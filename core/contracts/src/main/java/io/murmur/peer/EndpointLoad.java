package io.murmur.peer;

import io.murmur.model.Slots;
import io.murmur.protocol.schema.Wire.Max;
import org.jspecify.annotations.Nullable;

/**
 * Load statistics that a node gossips periodically, for display only.
 *
 * @param storedBytes the size of the stored data
 * @param requestsPerSecond the recent rate of completed client requests
 * @param p99Micros the 99th percentile latency of those requests, or 0 if there were none
 * @param hints the number of hints stored for other nodes
 * @param partitionsCaughtUp the number of partitions already streamed in the current ring change
 * @param vitals null before the first measurement
 */
public record EndpointLoad(
        long storedBytes,
        long requestsPerSecond,
        long p99Micros,
        long hints,
        @Max(Slots.COUNT) int partitionsCaughtUp,
        @Nullable Vitals vitals) {

    /**
     * The failures and the resources of a node.
     *
     * @param errorsPerSecond the recent rate of requests that the cluster failed to serve, rounded up
     * @param cpuPercent the recent CPU usage of the process; 100 means its CPU limit, or all cores that it may use
     * @param throttledPercent the share of the recent scheduling periods in which the process reached its CPU limit
     * @param cpuWaitPercent the recent time for which its threads waited for a core; 100 means one thread all the time
     * @param memoryBytes the resident memory of the process, without mapped files
     * @param partitionsToRepair the node's partitions in which a replica may lack writes until the next repair
     */
    public record Vitals(
            long errorsPerSecond,
            long cpuPercent,
            long throttledPercent,
            long cpuWaitPercent,
            long memoryBytes,
            long diskFreeBytes,
            long diskBytes,
            long partitionsToRepair) {}

    public static final EndpointLoad NONE = new EndpointLoad(0, 0, 0, 0, 0, null);

    public EndpointLoad {
        if (storedBytes < 0 || requestsPerSecond < 0 || p99Micros < 0 || hints < 0 || partitionsCaughtUp < 0) {
            throw new IllegalArgumentException("load must not be negative: storedBytes=" + storedBytes
                    + ", requestsPerSecond=" + requestsPerSecond + ", p99Micros=" + p99Micros + ", hints=" + hints
                    + ", partitionsCaughtUp=" + partitionsCaughtUp);
        }
    }

    public EndpointLoad withPartitionsCaughtUp(int partitions) {
        return new EndpointLoad(storedBytes, requestsPerSecond, p99Micros, hints, partitions, vitals);
    }
}

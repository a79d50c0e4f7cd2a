package io.murmur.membership;

import io.murmur.model.ring.RingChange;
import org.jspecify.annotations.Nullable;

/**
 * This node's progress in fetching partitions for a ring change.
 *
 * @param change the ring change in progress
 * @param partitionsDone partitions fetched since the process started
 * @param totalPartitions total partitions to fetch; once all are done, the ring must still record the completion
 * @param startedMillis when this process started fetching, in epoch milliseconds
 * @param lastFailure the reason for the most recent retry, or null
 */
public record BootstrapProgress(
        RingChange change,
        int partitionsDone,
        int totalPartitions,
        long startedMillis,
        @Nullable String lastFailure) {}

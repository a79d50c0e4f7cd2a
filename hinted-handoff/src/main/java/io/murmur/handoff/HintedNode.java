package io.murmur.handoff;

import io.murmur.model.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * The status of a shard's hints for one target node.
 *
 * @param hints number of queued hints, including those in flight
 * @param bytes size of those hints
 * @param inFlight number of hints in flight
 * @param oldestMillis write time of the first waiting hint, in epoch milliseconds, or null if none is waiting
 * @param isBeingDelivered whether delivery is running or scheduled
 * @param bytesPerSecond the current send rate limit
 */
public record HintedNode(
        NodeId node,
        boolean isAlive,
        long hints,
        long bytes,
        int inFlight,
        @Nullable Long oldestMillis,
        boolean isBeingDelivered,
        long bytesPerSecond) {}

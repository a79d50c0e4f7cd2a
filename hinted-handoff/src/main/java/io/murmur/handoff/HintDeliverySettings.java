package io.murmur.handoff;

import java.time.Duration;

/**
 * Settings for delivering hints to one node.
 *
 * @param initialBytesPerSecond the initial send rate
 * @param minBytesPerSecond the minimum send rate
 * @param maxBytesPerSecond the maximum send rate
 * @param maxBatchHints the maximum number of hints in flight
 * @param maxBatchBytes the maximum bytes in flight; a single hint may exceed it
 * @param requestTimeout the timeout for the target's reply
 * @param maxStartDelay the maximum random delay before delivery starts, so that not all nodes send to a recovered node
 *     simultaneously
 * @param minBackoff the initial retry backoff
 * @param maxBackoff the maximum retry backoff
 * @param maxAttempts the maximum number of attempts for a hint that the target rejects as invalid
 */
public record HintDeliverySettings(
        long initialBytesPerSecond,
        long minBytesPerSecond,
        long maxBytesPerSecond,
        int maxBatchHints,
        int maxBatchBytes,
        Duration requestTimeout,
        Duration maxStartDelay,
        Duration minBackoff,
        Duration maxBackoff,
        int maxAttempts) {}

package io.murmur.simulation;

import java.time.Duration;

/**
 * The timing parameters of a simulation in the absence of faults.
 *
 * @param network the initial network conditions
 * @param shardTaskMicros the maximum duration of an event-loop task
 * @param logTaskMicros the maximum duration of a task on the log thread, such as a group commit
 * @param backgroundTaskMicros the maximum duration of a background task
 * @param failureDetectionDelay how long a node must be unreachable before it is considered dead
 * @param maxRestartDelay the maximum delay before an automatic restart
 */
public record WorldSettings(
        NetworkConditions network,
        long shardTaskMicros,
        long logTaskMicros,
        long backgroundTaskMicros,
        Duration failureDetectionDelay,
        Duration maxRestartDelay) {

    public static final WorldSettings DEFAULT = new WorldSettings(
            NetworkConditions.HEALTHY, 30, 2_000, 1_000, Duration.ofMillis(300), Duration.ofSeconds(2));
}

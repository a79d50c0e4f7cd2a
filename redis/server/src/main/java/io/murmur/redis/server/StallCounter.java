package io.murmur.redis.server;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * Counts the periodic checks for which a node has been stalled: it has neither sent a heartbeat nor used CPU time. A
 * node that collects garbage under a CPU limit is silent for seconds, but only slow. Counting checks instead of time
 * ignores pauses of the observing process. Not thread-safe.
 */
final class StallCounter {

    /** Number of checks after which a heartbeat is late, and the node's CPU time is sampled. */
    static final int LATE_CHECKS = 3;

    private final Supplier<Duration> cpuTime;
    private Duration lastCpuTime = Duration.ZERO;
    private int checks;

    StallCounter(Supplier<Duration> cpuTime) {
        this.cpuTime = cpuTime;
    }

    void onHeartbeat() {
        checks = 0;
    }

    /** Records a check, and returns the count. Using CPU time resets it only to {@link #LATE_CHECKS}. */
    int check() {
        if (checks >= LATE_CHECKS && hasUsedCpu()) {
            checks = LATE_CHECKS;
        }
        return ++checks;
    }

    private boolean hasUsedCpu() {
        Duration before = lastCpuTime;
        lastCpuTime = cpuTime.get();
        return !lastCpuTime.equals(before);
    }
}

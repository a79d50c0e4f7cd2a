package io.murmur.node.loops;

import java.time.Duration;

/**
 * Decides how many threads the event loops need. It doubles them as soon as one is busy, and halves them once the load
 * has stayed low for a while. Not thread-safe.
 *
 * <p>The measure is CPU time, not waiting work. A thread that falls behind for lack of a free core, or of CPU quota,
 * gains nothing from further threads.
 */
final class ThreadDemand {
    /** The time between two measurements. */
    static final Duration INTERVAL = Duration.ofMillis(100);

    /** The share of a core from which a thread is busy. It leaves capacity for bursts and garbage collection pauses. */
    private static final double BUSY = 0.75;

    /** The share of a core below which each remaining thread must stay, for {@link #QUIET_INTERVALS} in a row. */
    private static final double QUIET = 0.65;

    private static final int QUIET_INTERVALS = 10;

    private final int minThreads;
    private final int maxThreads;
    private int quietIntervals;

    ThreadDemand(int minThreads, int maxThreads) {
        this.minThreads = minThreads;
        this.maxThreads = maxThreads;
    }

    /**
     * Returns the number of threads for the next interval.
     *
     * @param threads the number of threads in the last interval
     * @param busiest the highest CPU time of one thread in that interval, in cores
     * @param total the CPU time of all threads in that interval, in cores
     */
    int next(int threads, double busiest, double total) {
        if (busiest >= BUSY) {
            quietIntervals = 0;
            return Math.min(maxThreads, 2 * threads);
        }
        int fewer = Math.max(minThreads, Math.ceilDiv(threads, 2));
        quietIntervals = total < fewer * QUIET ? quietIntervals + 1 : 0;
        if (quietIntervals < QUIET_INTERVALS) {
            return threads;
        }
        quietIntervals = 0;
        return fewer;
    }
}

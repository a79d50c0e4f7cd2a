package io.murmur.model;

/**
 * A node's source of monotonic time, for measuring durations, and of wall-clock time, for timestamps.
 *
 * <p>Thread-safe and non-blocking.
 */
public interface Clock {

    /** Nanoseconds since an arbitrary origin. Never goes back within a process; meaningless in another process. */
    long monotonicNanos();

    /** Milliseconds since the Unix epoch. May jump in either direction, and differs from node to node. */
    long wallMillis();

    /**
     * Returns how many milliseconds {@link #wallMillis} is deliberately ahead of the real time. This is 0, except for
     * the cluster time after the clocks of a whole cluster were set back. Absolute times from and to applications must
     * be converted by it.
     */
    default long leadMillis() {
        return 0;
    }

    /** Returns the time as applications see it, in milliseconds since the Unix epoch. */
    default long unixMillis() {
        return wallMillis() - leadMillis();
    }
}

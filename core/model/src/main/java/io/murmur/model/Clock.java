package io.murmur.model;

/**
 * The time, as one node sees it. The two readings are unrelated: one measures, the other names moments.
 *
 * <p>Callable from any thread; never blocks.
 */
public interface Clock {

    /** Nanoseconds since an arbitrary origin. Never goes back within a process; meaningless in another process. */
    long monotonicNanos();

    /** Milliseconds since the Unix epoch. May jump in either direction, and differs from node to node. */
    long wallMillis();

    /**
     * Returns how many milliseconds {@link #wallMillis} is deliberately ahead of the real time. This is 0, except for the
     * cluster time after the clocks of a whole cluster were set back. Absolute times from and to applications must be
     * converted by it.
     */
    default long leadMillis() {
        return 0;
    }

    /** Returns the time as applications see it, in milliseconds since the Unix epoch. */
    default long unixMillis() {
        return wallMillis() - leadMillis();
    }
}

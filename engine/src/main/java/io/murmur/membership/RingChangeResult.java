package io.murmur.membership;

/** The result of a requested ring change: started, rejected or unknown. */
public sealed interface RingChangeResult {

    /**
     * The change has started, or is complete if it moves no data. Also returned if the ring already contained the
     * change.
     *
     * @param epoch the epoch of a ring that contains the change
     */
    record Started(long epoch) implements RingChangeResult {}

    /**
     * The change was rejected and will not take effect.
     *
     * @param reason a human-readable reason, including the remedy
     * @param isRetryable whether a retry may succeed
     */
    record Refused(String reason, boolean isRetryable) implements RingChangeResult {}

    /** The change may have started, or may still start. Check the ring to find out. */
    record Unknown(String reason) implements RingChangeResult {}
}

package io.murmur.spi;

import io.murmur.model.Units;

/**
 * The result of comparing a node's system clock with those of its peers.
 *
 * @param aheadMillis how far the system clock is ahead of a peer that disagrees with it; negative if it is behind, and
 *     0 unless the clock {@linkplain #isWrong is wrong}
 */
public record ClockStatus(State state, long aheadMillis) {

    public static final ClockStatus STARTING = new ClockStatus(State.STARTING, 0);
    public static final ClockStatus UNCHECKED = new ClockStatus(State.UNCHECKED, 0);
    public static final ClockStatus TRUSTED = new ClockStatus(State.TRUSTED, 0);

    /** Determines which requests a node coordinates. It serves as a replica in every state. */
    public enum State {
        /** The first comparison is in progress. Requests wait for it. */
        STARTING,
        /** No peer has answered since the start. The node serves requests only while it reaches no peer. */
        UNCHECKED,
        /** The node knows the cluster time, and serves all requests. */
        TRUSTED,
        /** The node knows the cluster time, but its system clock is wrong. It rejects writes. */
        OUTVOTED,
        /** The clocks have disagreed since the start, so the time is unknown. The node rejects reads and writes. */
        DISPUTED
    }

    /** Returns whether an operator has to correct a clock. */
    public boolean isWrong() {
        return state == State.OUTVOTED || state == State.DISPUTED;
    }

    /** Describes a {@linkplain #isWrong wrong} clock for operators. */
    public String problem() {
        return "the system clock is " + Units.millis(Math.abs(aheadMillis)) + " "
                + (aheadMillis > 0 ? "ahead of" : "behind")
                + " that of other nodes, which exceeds max-clock-drift; this node rejects "
                + (state == State.DISPUTED ? "reads and writes" : "writes") + " until the clocks agree (check NTP)";
    }
}

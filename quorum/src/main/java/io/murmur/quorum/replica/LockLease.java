package io.murmur.quorum.replica;

import java.time.Duration;

/** Decides when {@link KeyLocks} releases the locks of a silent coordinator. Not thread-safe. */
final class LockLease {

    static final Duration SWEEP_INTERVAL = Duration.ofMillis(50);

    /** Leases last from 400 ms to 5 s. Counted in sweeps: after a pause of this node, renewals may still be unread. */
    static final int MIN_LEASE_SWEEPS = 8;

    private static final int MAX_LEASE_SWEEPS = 100;

    /** A waiter that has been silent for longer may be dead, and a transfer to it would block its keys again. */
    private static final int MAX_IDLE_SWEEPS_OF_WAITER = 2;

    private int idleSweeps;

    /** The time since the transaction's oldest request arrived, which includes its earlier attempts. */
    private long ageSweeps;

    LockLease(long ageMillis) {
        this.ageSweeps = ageMillis / SWEEP_INTERVAL.toMillis();
    }

    void renew() {
        idleSweeps = 0;
    }

    /** Returns whether the coordinator may receive a transfer. */
    boolean isFresh() {
        return idleSweeps < MAX_IDLE_SWEEPS_OF_WAITER;
    }

    /**
     * Counts a sweep, and returns whether the lease has ended. The lease is half of the age at the last renewal.
     * Many keys or large values delay the renewals, so a fixed lease would let a competitor abort every attempt.
     */
    boolean onSweep() {
        ageSweeps++;
        idleSweeps++;
        return idleSweeps >= Math.clamp((ageSweeps - idleSweeps) / 2, MIN_LEASE_SWEEPS, MAX_LEASE_SWEEPS);
    }
}

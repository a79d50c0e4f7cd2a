package io.murmur.redis.script;

import java.time.Duration;

/**
 * A node's cached copy of the function libraries, with a lease. Function calls usually need no cluster read, yet all
 * nodes switch to a new version atomically:
 * <ul>
 *   <li>A node may use its copy for {@link Times#lease()} after the start of the read that returned it.
 *   <li>A node that writes a new version, or first sees one, waits for {@link Times#activationDelay()} before using it.
 *       By then all leases on the previous version have expired.
 * </ul>
 *
 * <p>Clocks must run at about the same rate, but need not be synchronized. Immutable; times are {@link System#nanoTime}
 * readings.
 *
 * @param readStartNanos the start of the most recent read that returned this version
 * @param activationNanos the earliest time at which this version may be used
 */
record CachedLibraries(Libraries libraries, long readStartNanos, long activationNanos) {

    /**
     * The timing of the lease.
     *
     * @param lease how long a cached copy stays valid
     * @param activationDelay the delay before a new version is used; longer than the lease, to allow for clock drift
     */
    record Times(Duration lease, Duration activationDelay) {}

    /** Returns the cached state after a cluster read or write has returned the given libraries. */
    CachedLibraries refresh(Libraries latest, long startNanos, long nowNanos, Times times) {
        if (latest.version() > libraries.version()) {
            return new CachedLibraries(
                    latest, startNanos, nowNanos + times.activationDelay().toNanos());
        }
        boolean isLater = latest.version() == libraries.version() && startNanos - readStartNanos > 0;
        return isLater ? new CachedLibraries(libraries, startNanos, activationNanos) : this;
    }

    /**
     * Returns whether a command may use these cached libraries: their activation time has been reached, and the lease
     * from the last cluster read had not expired when the command started.
     */
    boolean isValid(long startNanos, long nowNanos, Times times) {
        return startNanos - readStartNanos < times.lease().toNanos() && nowNanos - activationNanos >= 0;
    }
}

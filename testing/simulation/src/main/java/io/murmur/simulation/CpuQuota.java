package io.murmur.simulation;

/**
 * A limit on the CPU time of a process, like Linux' CFS bandwidth control: all its threads pause for the rest of each
 * period once the quota is used.
 *
 * @param offsetNanos shifts the periods, so that those of different machines are not aligned
 */
record CpuQuota(long periodNanos, long quotaNanos, long offsetNanos) {

    static final CpuQuota UNLIMITED = new CpuQuota(1, 1, 0);

    /** Returns the earliest time, not before {@code nanos}, at which the process may run. */
    long nextRunnableNanos(long nanos) {
        long inPeriod = (nanos + offsetNanos) % periodNanos;
        return inPeriod < quotaNanos ? nanos : nanos + periodNanos - inPeriod;
    }
}

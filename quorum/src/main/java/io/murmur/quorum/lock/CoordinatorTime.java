package io.murmur.quorum.lock;

/**
 * The time at which a coordinator applies an operation to a record. Read the time after reading the record.
 *
 * @param clock identifies the monotonic clock. Readings of different clocks are never compared
 * @param nanos the reading of that clock
 * @param wallMillis the cluster time, which only sets the minimum fencing token and the expiry of unused records
 */
record CoordinatorTime(long clock, long nanos, long wallMillis) {
    /** Maximum number of clocks whose readings one lease or bucket stores. Beyond it, the oldest reading is dropped. */
    static final int MAX_CLOCKS = 16;
}

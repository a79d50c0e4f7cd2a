package io.murmur.benchmarks.failover;

/** A fault of one zone, with its start and end in seconds after the warm-up. */
record Outage(String title, int zone, int from, int to) {

    /** Returns the end of the time for recovery, which is as long as the fault. */
    int recoveredAt() {
        return to + (to - from);
    }
}

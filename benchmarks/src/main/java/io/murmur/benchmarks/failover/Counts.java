package io.murmur.benchmarks.failover;

import java.util.Collection;

/**
 * The outcome of the requests that were sent in some interval.
 *
 * @param served the reads and writes that succeeded
 * @param failed the reads and writes that returned an error or timed out
 * @param acknowledged the writes that succeeded
 * @param lost the acknowledged writes that were missing at the end
 */
record Counts(int served, int failed, int acknowledged, int lost) {

    static final Counts NONE = new Counts(0, 0, 0, 0);

    static Counts sum(Collection<Counts> parts) {
        return parts.stream().reduce(NONE, Counts::plus);
    }

    Counts plus(Counts other) {
        return new Counts(
                served + other.served, failed + other.failed, acknowledged + other.acknowledged, lost + other.lost);
    }
}

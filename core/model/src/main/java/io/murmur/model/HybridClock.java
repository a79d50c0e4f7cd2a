package io.murmur.model;

import java.time.Duration;

/**
 * Generates versions with a hybrid logical clock (Kulkarni 2014, algorithm 1). The counter occupies the low bits of the
 * timestamp.
 *
 * <p>Each version is higher than all versions generated or observed before, even if the wall clock goes backwards.
 * Callers must not observe versions beyond the maximum drift, so that one wrong clock cannot advance the others.
 *
 * <p>Not thread-safe. Each shard has its own instance.
 */
public final class HybridClock {

    /** Keeps {@link #stamp} from overflowing, and thus going backwards, after an absurd stored version. */
    private static final long MAX_OBSERVED_TIMESTAMP = Long.MAX_VALUE / 2;

    private final NodeId self;
    private final Clock clock;
    private final long maxDriftMillis;
    private long last;

    public HybridClock(NodeId self, Clock clock, Duration maxDrift) {
        this.self = self;
        this.clock = clock;
        this.maxDriftMillis = maxDrift.toMillis();
    }

    /** Returns a new version that is higher than all versions generated or observed so far. */
    public Version stamp() {
        last = Math.max(last + 1, clock.wallMillis() << Version.COUNTER_BITS);
        return new Version(last, self);
    }

    /**
     * Ensures that future versions are higher than {@code version}, which must not be
     * {@linkplain #millisTooFarAhead too far ahead}.
     */
    public void observe(Version version) {
        last = Math.max(last, Math.min(version.timestamp(), MAX_OBSERVED_TIMESTAMP));
    }

    /** Returns the physical time, in milliseconds since the Unix epoch. */
    public long wallMillis() {
        return clock.wallMillis();
    }

    /** Returns the time of the greatest version issued or observed, in milliseconds since the Unix epoch. */
    public long highWaterMillis() {
        return last >>> Version.COUNTER_BITS;
    }

    /** Returns the maximum difference in milliseconds between two clocks whose versions are both accepted. */
    public long maxSkewMillis() {
        return 2 * maxDriftMillis;
    }

    /** Returns by how many milliseconds a version exceeds the maximum drift, or at most 0 if it is acceptable. */
    public long millisTooFarAhead(Version version) {
        return version.wallMillis() - clock.wallMillis() - maxDriftMillis;
    }
}

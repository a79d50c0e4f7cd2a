package io.murmur.gossip;

import java.util.Arrays;

/**
 * Computes a node's suspicion level from its heartbeat history (Hayashibara, Défago, Yared and Katayama, "The phi
 * accrual failure detector", 2004). Phi is -log10 of the probability that a heartbeat arrives even later than now,
 * assuming normally distributed intervals. At phi 8, one interval in 10^8 would be this long.
 *
 * <p>Cassandra uses an exponential distribution, which ignores variance and reaches phi 8 after 18 mean intervals. The
 * normal distribution reacts faster, in about 4 s with steady 1 s intervals, but underestimates the tail for relayed
 * heartbeats. False positives are cheap here, because a suspicion only triggers indirect pings.
 *
 * <p>Times exclude local pauses ({@link PauseAwareClock}). Not thread-safe.
 */
final class PhiAccrual {

    private static final double LOG10_E = Math.log10(Math.E);

    /** Below this value, the approximation would divide by almost zero. */
    private static final double MIN_DEVIATIONS = 1e-6;

    private static final int INITIAL_CAPACITY = 8;

    private final int window;
    private final int minDeviationMillis;
    private int[] gapsMillis;
    private int count;
    private int oldest;
    private long sumMillis;
    private long sumSquares;
    private long lastHeartbeatMillis;

    /**
     * Creates a heartbeat history, seeded with two intervals around the expected one.
     *
     * @param window the number of intervals in the sliding window, at least 2
     * @param expectedMillis the interval assumed before any is measured
     * @param minDeviationMillis the lower bound of the standard deviation
     * @param nowMillis the start of the first interval
     */
    PhiAccrual(int window, int expectedMillis, int minDeviationMillis, long nowMillis) {
        this.window = window;
        this.minDeviationMillis = minDeviationMillis;
        this.gapsMillis = new int[Math.min(window, INITIAL_CAPACITY)];
        this.lastHeartbeatMillis = nowMillis;
        add(expectedMillis / 2);
        add(expectedMillis + expectedMillis / 2);
    }

    /** Records a heartbeat and the interval since the previous one. */
    void recordHeartbeat(long nowMillis) {
        add(Math.clamp(nowMillis - lastHeartbeatMillis, 0, Integer.MAX_VALUE));
        lastHeartbeatMillis = nowMillis;
    }

    /** Records the first heartbeat after downtime, without counting the downtime as an interval. */
    void recordRecovery(long nowMillis) {
        lastHeartbeatMillis = nowMillis;
    }

    long silenceMillis(long nowMillis) {
        return nowMillis - lastHeartbeatMillis;
    }

    double meanMillis() {
        return (double) sumMillis / count;
    }

    double phi(long nowMillis) {
        double mean = meanMillis();
        double deviation =
                Math.max(minDeviationMillis, Math.sqrt(Math.max(0, (double) sumSquares / count - mean * mean)));
        return phiOfDeviations((silenceMillis(nowMillis) - mean) / deviation);
    }

    /**
     * Returns -log10 of the normal tail probability beyond the given number of standard deviations, within 0.06
     * (Karagiannidis and Lioumpas, "An improved approximation for the Gaussian Q-function", 2007). Uses logarithms to
     * avoid underflow.
     */
    private static double phiOfDeviations(double deviations) {
        if (deviations <= MIN_DEVIATIONS) {
            double tail = Math.pow(10, -phiOfDeviations(Math.max(-deviations, 2 * MIN_DEVIATIONS)));
            return -Math.log10(1 - tail);
        }
        double x = deviations;
        return x * x / 2 * LOG10_E - Math.log10((1 - Math.exp(-1.4 * x)) / (1.135 * Math.sqrt(2 * Math.PI) * x));
    }

    private void add(int gapMillis) {
        if (count < window) {
            if (count == gapsMillis.length) {
                gapsMillis = Arrays.copyOf(gapsMillis, Math.min(window, 2 * count));
            }
            gapsMillis[count++] = gapMillis;
        } else {
            long evicted = gapsMillis[oldest];
            sumMillis -= evicted;
            sumSquares -= evicted * evicted;
            gapsMillis[oldest] = gapMillis;
            oldest = (oldest + 1) % window;
        }
        sumMillis += gapMillis;
        sumSquares += (long) gapMillis * gapMillis;
    }
}

package io.murmur.simulation;

/**
 * The loss, duplication and latency of the simulated network.
 *
 * @param loss the fraction of messages between nodes that are lost, from 0 to 1
 * @param duplication the fraction of messages between nodes that arrive twice
 * @param minDelayMicros the minimum latency
 * @param maxDelayMicros the maximum latency, except for stragglers. Random latencies reorder messages
 * @param stragglers the fraction of messages that take up to {@code maxStragglerMicros}
 * @param maxStragglerMicros the maximum latency of any message
 */
public record NetworkConditions(
        double loss,
        double duplication,
        long minDelayMicros,
        long maxDelayMicros,
        double stragglers,
        long maxStragglerMicros) {

    /** A healthy data centre network, without loss or duplication. */
    public static final NetworkConditions HEALTHY = new NetworkConditions(0, 0, 100, 800, 0.002, 20_000);

    public NetworkConditions {
        if (minDelayMicros < 0 || maxDelayMicros < minDelayMicros || maxStragglerMicros < maxDelayMicros) {
            throw new IllegalArgumentException(
                    "delays must not decrease from min to max to straggler: minDelayMicros=" + minDelayMicros
                            + ", maxDelayMicros=" + maxDelayMicros + ", maxStragglerMicros=" + maxStragglerMicros);
        }
    }

    public NetworkConditions withLoss(double fraction) {
        return new NetworkConditions(
                fraction, duplication, minDelayMicros, maxDelayMicros, stragglers, maxStragglerMicros);
    }

    public NetworkConditions withDuplication(double fraction) {
        return new NetworkConditions(loss, fraction, minDelayMicros, maxDelayMicros, stragglers, maxStragglerMicros);
    }

    public NetworkConditions withDelays(long delayMicros, double stragglerFraction, long stragglerMicros) {
        return new NetworkConditions(
                loss, duplication, minDelayMicros, minDelayMicros + delayMicros, stragglerFraction, stragglerMicros);
    }

    public NetworkConditions withDelaysOf(NetworkConditions other) {
        return new NetworkConditions(
                loss,
                duplication,
                other.minDelayMicros,
                other.maxDelayMicros,
                other.stragglers,
                other.maxStragglerMicros);
    }
}

package io.murmur.handoff;

import io.murmur.spi.Throttle;
import java.time.Duration;

/**
 * An adaptive rate limit for delivering hints to one node. It starts low, because a recovered node has cold caches and
 * also receives hints from other nodes. The rate doubles after each quarter second of traffic that is acknowledged
 * quickly, and halves on overload or timeout. Idle time earns no burst credit.
 */
final class HintSendRate {

    /** Replies within this latency indicate that the target has spare capacity. */
    static final long QUICK_NANOS = 200_000_000;

    private static final int QUARTER = 4;

    private final long minRate;
    private final long maxRate;
    private final Throttle throttle;
    private long fastAckedBytes;

    HintSendRate(HintDeliverySettings settings, long nowNanos) {
        this.minRate = settings.minBytesPerSecond();
        this.maxRate = settings.maxBytesPerSecond();
        this.throttle = new Throttle(settings.initialBytesPerSecond(), nowNanos);
    }

    long bytesPerSecond() {
        return throttle.bytesPerSecond();
    }

    /** Reserves {@code bytes}, and returns how long to wait before sending them. */
    Duration reserve(long bytes, long nowNanos) {
        return throttle.reserve(bytes, nowNanos);
    }

    /** Records the size and latency of an acknowledged batch, and may raise the rate. */
    void onAcknowledged(long bytes, long latencyNanos) {
        if (latencyNanos > QUICK_NANOS) {
            fastAckedBytes = 0;
            return;
        }
        fastAckedBytes += bytes;
        if (fastAckedBytes >= bytesPerSecond() / QUARTER) {
            throttle.setBytesPerSecond(Math.min(maxRate, bytesPerSecond() * 2));
            fastAckedBytes = 0;
        }
    }

    /** Halves the rate after an overload or timeout. */
    void onOverload() {
        throttle.setBytesPerSecond(Math.max(minRate, bytesPerSecond() / 2));
        fastAckedBytes = 0;
    }
}

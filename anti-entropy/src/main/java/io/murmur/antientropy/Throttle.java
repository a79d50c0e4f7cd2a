package io.murmur.antientropy;

import java.time.Duration;

/**
 * Limits a shard's anti-entropy traffic in bytes per second. A request reserves its estimated size, which is corrected
 * when the reply arrives. Idle time earns no burst credit. Not thread-safe.
 */
final class Throttle {

    private final long bytesPerSecond;
    private long freeAtNanos;

    /**
     * Creates a rate limiter that allows the first request immediately.
     *
     * @param bytesPerSecond the rate limit, at least 1
     * @param nowNanos the current time, from the same monotonic clock as in later calls
     */
    Throttle(long bytesPerSecond, long nowNanos) {
        if (bytesPerSecond < 1) {
            throw new IllegalArgumentException("bytes per second must be at least 1: " + bytesPerSecond);
        }
        this.bytesPerSecond = bytesPerSecond;
        this.freeAtNanos = nowNanos;
    }

    /** Reserves {@code bytes}, and returns how long to wait before sending the request. */
    Duration reserve(long bytes, long nowNanos) {
        if (freeAtNanos - nowNanos < 0) {
            freeAtNanos = nowNanos;
        }
        Duration wait = Duration.ofNanos(freeAtNanos - nowNanos);
        add(bytes);
        return wait;
    }

    /** Corrects a reservation by {@code bytes}, the actual size minus the reserved size. */
    void correct(long bytes) {
        add(bytes);
    }

    private void add(long bytes) {
        freeAtNanos += Math.round(bytes * 1e9 / bytesPerSecond);
    }
}

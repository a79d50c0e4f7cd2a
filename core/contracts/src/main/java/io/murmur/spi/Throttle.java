package io.murmur.spi;

import static io.murmur.model.Checks.checkArgument;

import java.time.Duration;

/**
 * Limits traffic in bytes per second. A request reserves its estimated size, which is corrected
 * when the reply arrives. Idle time earns no burst credit. Not thread-safe.
 */
public final class Throttle {

    private long bytesPerSecond;
    private long freeAtNanos;

    /**
     * Creates a rate limiter that allows the first request immediately.
     *
     * @param bytesPerSecond the rate limit, at least 1
     * @param nowNanos the current time, from the same monotonic clock as in later calls
     */
    public Throttle(long bytesPerSecond, long nowNanos) {
        checkArgument(bytesPerSecond >= 1, "bytes per second must be at least 1: %s", bytesPerSecond);
        this.bytesPerSecond = bytesPerSecond;
        this.freeAtNanos = nowNanos;
    }

    /** Reserves {@code bytes}, and returns how long to wait before sending the request. */
    public Duration reserve(long bytes, long nowNanos) {
        if (freeAtNanos - nowNanos < 0) {
            freeAtNanos = nowNanos;
        }
        Duration wait = Duration.ofNanos(freeAtNanos - nowNanos);
        correct(bytes);
        return wait;
    }

    /** Corrects a reservation by {@code bytes}, the actual size minus the reserved size. */
    public void correct(long bytes) {
        freeAtNanos += Math.round(bytes * 1e9 / bytesPerSecond);
    }

    public long bytesPerSecond() {
        return bytesPerSecond;
    }

    /** Sets the rate of later reservations, at least 1. */
    public void setBytesPerSecond(long rate) {
        bytesPerSecond = rate;
    }
}

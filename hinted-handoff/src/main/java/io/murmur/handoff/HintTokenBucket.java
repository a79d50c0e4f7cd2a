package io.murmur.handoff;

/**
 * A token bucket that limits hints and bytes per second. The burst size is one second of tokens, although a single hint
 * may exceed it. Not thread-safe.
 */
final class HintTokenBucket {

    private final double hintsPerSecond;
    private final double bytesPerSecond;
    private double hints;
    private double bytes;
    private long lastRefillNanos;

    HintTokenBucket(int hintsPerSecond, long bytesPerSecond, long nowNanos) {
        this.hintsPerSecond = hintsPerSecond;
        this.bytesPerSecond = bytesPerSecond;
        this.hints = hintsPerSecond;
        this.bytes = bytesPerSecond;
        this.lastRefillNanos = nowNanos;
    }

    /** Takes the tokens for one hint, and returns false if the rate limit is reached. */
    boolean tryAcquire(long hintBytes, long nowNanos) {
        double seconds = (nowNanos - lastRefillNanos) / 1e9;
        lastRefillNanos = nowNanos;
        hints = Math.min(hintsPerSecond, hints + seconds * hintsPerSecond);
        bytes = Math.min(bytesPerSecond, bytes + seconds * bytesPerSecond);
        if (hints < 1 || bytes <= 0) {
            return false;
        }
        hints--;
        bytes -= hintBytes;
        return true;
    }
}

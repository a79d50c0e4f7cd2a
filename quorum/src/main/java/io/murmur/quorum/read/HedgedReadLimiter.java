package io.murmur.quorum.read;

/**
 * Limits hedged reads (speculative retries): extra requests to another replica when the first is slow. This token
 * bucket allows hedges for a fixed fraction of all reads, plus a small burst.
 *
 * <p>{@link HedgedRead} sends the hedged requests, after the delay that {@code ReplicaPlans.hedgeDelayNanos} computes.
 * Not thread-safe.
 */
final class HedgedReadLimiter {

    private static final double MAX_TOKENS = 10;

    private final double tokensPerRead;
    private double tokens = 1;

    HedgedReadLimiter(double tokensPerRead) {
        this.tokensPerRead = tokensPerRead;
    }

    /** Adds the fraction of a token that one regular read earns. */
    void recordRead() {
        tokens = Math.min(MAX_TOKENS, tokens + tokensPerRead);
    }

    /** Takes one token per hedged request, or returns false if too few are available. */
    boolean tryAcquire(int requests) {
        if (tokens < requests || tokensPerRead <= 0) {
            return false;
        }
        tokens -= requests;
        return true;
    }
}

package io.murmur.client.internal.connection;

/**
 * A token bucket that limits retries to 10% of requests, plus a burst allowance, so that retries cannot amplify an
 * overload.
 */
final class RetryBudget {

    private static final double TOKENS_PER_REQUEST = 0.1;
    private static final double MAX_TOKENS = 200;

    private double tokens = MAX_TOKENS;

    /** Adds the fraction of a token that one request earns. */
    void recordRequest() {
        tokens = Math.min(MAX_TOKENS, tokens + TOKENS_PER_REQUEST);
    }

    /** Takes the token for one retry. Returns false if none is left. */
    boolean tryAcquire() {
        if (tokens < 1) {
            return false;
        }
        tokens -= 1;
        return true;
    }
}

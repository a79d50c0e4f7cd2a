package io.murmur.model.stats;

/**
 * A token bucket that limits retries or hedged requests to a fraction of all requests, plus a burst, so that they
 * cannot amplify an overload. Not thread-safe.
 */
public final class RetryBudget {

    private final double tokensPerRequest;
    private final int maxTokens;
    private double tokens;

    /** Creates a budget. If {@code tokensPerRequest} is 0, it allows no retries at all. */
    public RetryBudget(double tokensPerRequest, int initialTokens, int maxTokens) {
        this.tokensPerRequest = tokensPerRequest;
        this.maxTokens = maxTokens;
        this.tokens = initialTokens;
    }

    /** Adds the fraction of a token that one request earns. */
    public void recordRequest() {
        tokens = Math.min(maxTokens, tokens + tokensPerRequest);
    }

    /** Takes one token per retry, or returns false if too few are available. */
    public boolean tryAcquire(int retries) {
        if (tokens < retries || tokensPerRequest <= 0) {
            return false;
        }
        tokens -= retries;
        return true;
    }
}

package io.murmur.client.internal.near;

import io.murmur.client.NearCacheStats;

/** Implements {@link NearCacheStats}. */
record DefaultNearCacheStats(
        long hitCount,
        long missCount,
        long invalidationCount,
        long refreshCount,
        long evictionCount,
        long estimatedSize)
        implements NearCacheStats {

    @Override
    public double hitRate() {
        return missCount == 0 ? 1 : (double) hitCount / (hitCount + missCount);
    }
}

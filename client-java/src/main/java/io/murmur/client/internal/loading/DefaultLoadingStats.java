package io.murmur.client.internal.loading;

import io.murmur.client.LoadingStats;

/** Implements {@link LoadingStats}. */
record DefaultLoadingStats(
        long hitCount, long missCount, long loadSuccessCount, long loadFailureCount, long putCount, long deleteCount)
        implements LoadingStats {}

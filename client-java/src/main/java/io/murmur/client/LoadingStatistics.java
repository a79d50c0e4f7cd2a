package io.murmur.client;

/**
 * The statistics of one {@link LoadingCache} instance since it was created.
 *
 * @param hits lookups that found a value or a cached empty result
 * @param misses lookups that found nothing
 * @param loads loader calls that succeeded
 * @param failedLoads loader calls that threw an exception
 * @param puts values stored by {@code put}
 * @param deletions keys deleted by {@code delete}
 */
public record LoadingStatistics(long hits, long misses, long loads, long failedLoads, long puts, long deletions) {}

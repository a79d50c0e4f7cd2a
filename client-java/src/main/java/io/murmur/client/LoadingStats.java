package io.murmur.client;

/** The statistics of one {@link LoadingCache} instance since it was created. Immutable. */
public interface LoadingStats {

    /** Returns lookups that found a value or a cached empty result. */
    long hitCount();

    /** Returns lookups that found nothing. */
    long missCount();

    /** Returns loader calls that succeeded. */
    long loadSuccessCount();

    /** Returns loader calls that threw an exception. */
    long loadFailureCount();

    /** Returns values stored by {@code put}. */
    long putCount();

    /** Returns keys deleted by {@code delete}. */
    long deleteCount();
}

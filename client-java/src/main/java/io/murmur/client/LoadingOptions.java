package io.murmur.client;

import io.murmur.client.internal.options.DefaultLoadingOptions;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Controls how a {@link LoadingCache} loads values and how long it caches them.
 *
 * <p>Immutable and thread-safe: each setter returns a modified copy. Applications must not implement this interface.
 */
public interface LoadingOptions {

    /** Returns the options with nothing set. */
    static LoadingOptions defaults() {
        return DefaultLoadingOptions.DEFAULTS;
    }

    /**
     * Sets the time to live (TTL) of stored values, instead of the cache's default TTL.
     *
     * @param ttl from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the argument is out of range
     */
    LoadingOptions ttl(Duration ttl);

    /** Stores values without expiry, regardless of the cache's default TTL. Replaces an earlier {@link #ttl}. */
    LoadingOptions noExpiry();

    /**
     * Shortens each TTL randomly, so that values loaded together do not expire together.
     *
     * @param fraction the maximum reduction, from 0 (the default) to 0.9
     * @throws IllegalArgumentException if the argument is out of range, or {@link #ttl} was not set first
     */
    LoadingOptions ttlJitter(double fraction);

    /**
     * Sets how long after its TTL a value is still returned while it is reloaded in the background. Set {@link #ttl}
     * first.
     *
     * @param duration from 1 ms to 36,525 days, or zero (the default) to disable
     * @throws IllegalArgumentException if the argument is out of range
     */
    LoadingOptions staleWhileRevalidate(Duration duration);

    /**
     * Sets the age after which a read triggers a background reload. Disabled by default.
     *
     * @param duration from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the argument is out of range
     */
    LoadingOptions refreshAfterWrite(Duration duration);

    /**
     * Sets how long an empty result of the loader is cached (negative caching).
     *
     * @param duration from 1 ms to 36,525 days, or zero (the default) to disable
     * @throws IllegalArgumentException if the argument is out of range
     */
    LoadingOptions cacheMissesFor(Duration duration);

    /**
     * Sets how long other callers wait to take over a load after the loading process has died. The default is 3 s.
     *
     * @param duration from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the argument is out of range
     */
    LoadingOptions leaseTime(Duration duration);

    /**
     * Sets how long a loader may run before another caller may load the same key. The default is one minute.
     *
     * @param duration at least 1 ms
     * @throws IllegalArgumentException if the argument is out of range
     */
    LoadingOptions loadTimeout(Duration duration);

    /**
     * Sets the executor for background work. A {@link CacheLoader} runs on it for reloads only; the default is a shared
     * pool of up to 16 daemon threads. An {@link AsyncLoadingCache} uses it to call its loader, decode values and
     * complete futures; its default is the common {@link java.util.concurrent.ForkJoinPool}. An executor that runs tasks
     * on the submitting thread moves that work to the client's event loop.
     */
    LoadingOptions executor(Executor executor);

    /** Throws a {@link MurmurException} while the cluster is unreachable, instead of calling the loader. */
    LoadingOptions failWhenUnavailable();

    /**
     * Sets the consistency level of lookups. The default is the cache's level.
     *
     * @throws IllegalArgumentException if the level is {@code ANY}
     */
    LoadingOptions readConsistency(ConsistencyLevel level);

    /**
     * Sets the consistency level of {@code put} and {@code delete}. The default is the cache's level. Loaded values are
     * stored atomically, which always needs a majority of the replicas.
     *
     * @throws IllegalArgumentException if the level is {@code SERIAL} or {@code LOCAL_SERIAL}
     */
    LoadingOptions writeConsistency(ConsistencyLevel level);

    /**
     * Returns the options with which a loading cache would store one value, for writes that bypass it. Their TTL is the
     * jittered TTL plus the stale-while-revalidate period.
     */
    RequestOptions writeOptions();
}

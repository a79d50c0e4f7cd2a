package io.murmur.client;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Controls how a {@link LoadingCache} loads values and how long it caches them. Immutable.
 *
 * @param timeToLive the TTL of values; null for the cache's default; see also {@link #withoutExpiry}
 * @param staleWhileRevalidate how long after its TTL a value is still returned while it is reloaded in the background;
 *     zero to disable
 * @param refreshAfterWrite the age after which a read triggers a background reload; null to disable
 * @param absences how long an empty result of the loader is cached (negative caching); zero to disable
 * @param jitter the maximum fraction, 0 to 0.9, by which each TTL is randomly shortened, so that values loaded together
 *     do not expire together
 * @param lease how long other callers wait to take over a load after the loading process has died
 * @param loadTimeout how long a loader may run before another caller may load the same key
 * @param background the executor for background reloads
 * @param loadsWhenAway whether to call the loader while the cluster is unreachable, instead of throwing
 */
public record LoadingOptions(
        @Nullable Duration timeToLive,
        Duration staleWhileRevalidate,
        @Nullable Duration refreshAfterWrite,
        Duration absences,
        double jitter,
        Duration lease,
        Duration loadTimeout,
        Executor background,
        boolean loadsWhenAway) {

    private static final int THREADS = 16;
    private static final Duration FOREVER = Duration.ofMillis(Long.MAX_VALUE);

    /** The defaults: the cache's TTL, no negative caching, a lease of 3 s and a load timeout of one minute. */
    public static final LoadingOptions DEFAULT = new LoadingOptions(
            null, Duration.ZERO, null, Duration.ZERO, 0, Duration.ofSeconds(3), Duration.ofMinutes(1), threads(), true);

    public LoadingOptions {
        if (staleWhileRevalidate.isNegative() || absences.isNegative()) {
            throw new IllegalArgumentException(
                    "staleWhileRevalidate and absences must not be negative: staleWhileRevalidate="
                            + staleWhileRevalidate + ", absences=" + absences);
        }
        if (isTooShort(timeToLive) || isTooShort(refreshAfterWrite) || isTooShort(lease) || isTooShort(loadTimeout)) {
            throw new IllegalArgumentException(
                    "timeToLive, refreshAfterWrite, lease and loadTimeout must be at least 1 ms");
        }
        if (!(jitter >= 0 && jitter <= 0.9)) {
            throw new IllegalArgumentException("jitter must be a fraction from 0 to 0.9, not " + jitter);
        }
        if (timeToLive == null && (jitter > 0 || !staleWhileRevalidate.isZero())) {
            throw new IllegalArgumentException(
                    "jitter and staleWhileRevalidate require a time to live; call withTimeToLive first");
        }
    }

    /**
     * Returns the options for storing one value. Their TTL is the jittered TTL plus the stale-while-revalidate period.
     */
    public CallOptions ofValues() {
        if (timeToLive == null) {
            return CallOptions.DEFAULT;
        }
        if (timeToLive.equals(FOREVER)) {
            return CallOptions.DEFAULT.withoutExpiry();
        }
        double share = 1 - jitter * ThreadLocalRandom.current().nextDouble();
        Duration jittered = Duration.ofMillis(Math.max(1, Math.round(timeToLive.toMillis() * share)));
        return CallOptions.DEFAULT.withTimeToLive(jittered.plus(staleWhileRevalidate));
    }

    private static boolean isTooShort(@Nullable Duration time) {
        return time != null && time.toMillis() < 1;
    }

    /** Creates the default executor, whose daemon threads exit when idle. */
    private static Executor threads() {
        AtomicInteger number = new AtomicInteger();
        ThreadPoolExecutor threads =
                new ThreadPoolExecutor(THREADS, THREADS, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, "murmur-loading-" + number.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    public LoadingOptions withTimeToLive(Duration time) {
        return new LoadingOptions(
                time,
                staleWhileRevalidate,
                refreshAfterWrite,
                absences,
                jitter,
                lease,
                loadTimeout,
                background,
                loadsWhenAway);
    }

    /** Returns a copy that stores values without expiry, regardless of the cache's default TTL. */
    public LoadingOptions withoutExpiry() {
        return withTimeToLive(FOREVER);
    }

    public LoadingOptions withStaleWhileRevalidate(Duration time) {
        return new LoadingOptions(
                timeToLive, time, refreshAfterWrite, absences, jitter, lease, loadTimeout, background, loadsWhenAway);
    }

    public LoadingOptions withRefreshAfterWrite(Duration time) {
        return new LoadingOptions(
                timeToLive,
                staleWhileRevalidate,
                time,
                absences,
                jitter,
                lease,
                loadTimeout,
                background,
                loadsWhenAway);
    }

    public LoadingOptions withAbsences(Duration time) {
        return new LoadingOptions(
                timeToLive,
                staleWhileRevalidate,
                refreshAfterWrite,
                time,
                jitter,
                lease,
                loadTimeout,
                background,
                loadsWhenAway);
    }

    public LoadingOptions withJitter(double share) {
        return new LoadingOptions(
                timeToLive,
                staleWhileRevalidate,
                refreshAfterWrite,
                absences,
                share,
                lease,
                loadTimeout,
                background,
                loadsWhenAway);
    }

    public LoadingOptions withLease(Duration time) {
        return new LoadingOptions(
                timeToLive,
                staleWhileRevalidate,
                refreshAfterWrite,
                absences,
                jitter,
                time,
                loadTimeout,
                background,
                loadsWhenAway);
    }

    public LoadingOptions withLoadTimeout(Duration time) {
        return new LoadingOptions(
                timeToLive,
                staleWhileRevalidate,
                refreshAfterWrite,
                absences,
                jitter,
                lease,
                time,
                background,
                loadsWhenAway);
    }

    public LoadingOptions withBackground(Executor executor) {
        return new LoadingOptions(
                timeToLive,
                staleWhileRevalidate,
                refreshAfterWrite,
                absences,
                jitter,
                lease,
                loadTimeout,
                executor,
                loadsWhenAway);
    }

    /** Returns a copy that throws while the cluster is unreachable, instead of calling the loader. */
    public LoadingOptions withoutLoadsWhenAway() {
        return new LoadingOptions(
                timeToLive,
                staleWhileRevalidate,
                refreshAfterWrite,
                absences,
                jitter,
                lease,
                loadTimeout,
                background,
                false);
    }
}

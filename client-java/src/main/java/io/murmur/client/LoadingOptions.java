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
 * Options of a {@link LoadingCache}: how it loads, and for how long it keeps what it has loaded. Immutable.
 *
 * @param timeToLive of values; null for the cache's own
 * @param staleWhileRevalidate for so long after its time to live a value is still answered, while one caller loads it anew in the background; zero for not at all
 * @param refreshAfterWrite a value of this age is answered, and loaded anew in the background; null for none
 * @param absences for so long it is kept that there is no value; zero for not at all
 * @param jitter by up to so much of it each time to live is shorter, at random, 0 to 0.9: what was loaded together does not expire together
 * @param lease when the process that loads a value has died, another loads it after so long
 * @param loadTimeout when a loader has taken so long, another caller may load the value
 * @param background where values are loaded that callers do not wait for
 * @param loadsWhenAway whether values are loaded while the cluster does not answer; otherwise its failure is the caller's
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

    /** Values live as long as the cache says, absences are not kept, a lease is 3 s, and a loader may take a minute. */
    public static final LoadingOptions DEFAULT = new LoadingOptions(
            null, Duration.ZERO, null, Duration.ZERO, 0, Duration.ofSeconds(3), Duration.ofMinutes(1), threads(), true);

    public LoadingOptions {
        if (staleWhileRevalidate.isNegative() || absences.isNegative()) {
            throw new IllegalArgumentException("a time is not negative: " + staleWhileRevalidate + ", " + absences);
        }
        if (isTooShort(timeToLive) || isTooShort(refreshAfterWrite) || isTooShort(lease) || isTooShort(loadTimeout)) {
            throw new IllegalArgumentException(
                    "a time to live, a lease and what else is to take time is at least 1 ms");
        }
        if (!(jitter >= 0 && jitter <= 0.9)) {
            throw new IllegalArgumentException("jitter is a share of the time to live from 0 to 0.9, not " + jitter);
        }
        if (timeToLive == null && (jitter > 0 || !staleWhileRevalidate.isZero())) {
            throw new IllegalArgumentException(
                    "jitter and staleWhileRevalidate rest on a time to live: say withTimeToLive first");
        }
    }

    /** Returns the options of a call that keeps a value: its time to live, jittered, and how long it may be stale. */
    public CallOptions ofValues() {
        if (timeToLive == null) {
            return CallOptions.DEFAULT;
        }
        double share = 1 - jitter * ThreadLocalRandom.current().nextDouble();
        Duration jittered = Duration.ofMillis(Math.max(1, Math.round(timeToLive.toMillis() * share)));
        return CallOptions.DEFAULT.withTimeToLive(jittered.plus(staleWhileRevalidate));
    }

    private static boolean isTooShort(@Nullable Duration time) {
        return time != null && time.toMillis() < 1;
    }

    /** They end when they have had nothing to do for a while, and with the process. */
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

    /** Returns the same for callers who are to get the failure when the cluster does not answer. */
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

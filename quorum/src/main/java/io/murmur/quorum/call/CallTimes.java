package io.murmur.quorum.call;

import io.murmur.cluster.Timers;
import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Clock;
import io.murmur.model.HybridClock;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Computes request deadlines, the timeouts of individual steps, and the resend schedule. */
public final class CallTimes {

    /** A write whose version is at least this old on arrival is treated as a possible retry. */
    private static final long POSSIBLE_RETRY_AGE_MILLIS = 30;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Cap on the remaining time that {@link #fractionOfRemaining} divides. */
    private static final long MAX_DIVIDED_NANOS = Duration.ofSeconds(1).toNanos();

    /** Delay before a request without an outcome is first resent. */
    private static final long RESEND_DELAY_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * Time within which an operation without a client-assigned id may be started or restarted. Redis clients retry
     * after a timeout, at least 2 s by default, and a retry is indistinguishable from a new command.
     */
    public static final long MAX_START_DELAY_NANOS = Duration.ofMillis(1500).toNanos();

    /**
     * Minimum time before a client retries a write. The coordinator restamps a retryable write only within this time.
     */
    public static final long MIN_CLIENT_RETRY_NANOS = 40_000_000;

    private final Clock clock;
    private final Timers timers;
    private final HybridClock hybridClock;

    CallTimes(Clock clock, Timers timers, HybridClock hybridClock) {
        this.clock = clock;
        this.timers = timers;
        this.hybridClock = hybridClock;
    }

    /**
     * Returns how long to wait for a reply before trying an alternative: the remaining time divided by {@code divisor}.
     * The remaining time is capped at one second, so that a generous deadline does not slow down failover.
     */
    public static long fractionOfRemaining(long remainingNanos, int divisor) {
        return Math.max(0, Math.min(remainingNanos, MAX_DIVIDED_NANOS)) / divisor;
    }

    /**
     * Advances the hybrid clock past a client-assigned version, so that later versions and ballots are higher.
     *
     * @return a failure if the version is too far in the future, otherwise null
     */
    public @Nullable Failure observe(@Nullable IdempotencyKey clientOrigin) {
        long tooFarAhead = clientOrigin == null ? 0 : hybridClock.millisTooFarAhead(clientOrigin.version());
        if (tooFarAhead > 0) {
            return new Failure.ClockDrift(tooFarAhead, Failure.Effect.NONE);
        }
        if (clientOrigin != null) {
            hybridClock.observe(clientOrigin.version());
        }
        return null;
    }

    /**
     * Returns the request's origin, marked as a possible retry if the request arrived late. Its client may have resent
     * it to another node meanwhile, for example while this node was stalled.
     */
    public @Nullable IdempotencyKey markRetryIfDelayed(@Nullable IdempotencyKey clientOrigin) {
        return clientOrigin == null
                        || clientOrigin.isRetry()
                        || clock.wallMillis() - clientOrigin.version().wallMillis() < POSSIBLE_RETRY_AGE_MILLIS
                ? clientOrigin
                : new IdempotencyKey(clientOrigin.version(), clientOrigin.sinceNanos(), true);
    }

    /**
     * Returns a write's deadline, corrected for time in transit. Deadlines are sent as remaining time, so only the
     * write's version shows how long the request sat in the socket, for example during a stall. Delays within the
     * allowed clock skew are ignored.
     */
    public long deadline(long reportedDeadlineNanos, @Nullable IdempotencyKey clientOrigin) {
        if (clientOrigin == null) {
            return reportedDeadlineNanos;
        }
        long ageMillis = clock.wallMillis() - clientOrigin.version().wallMillis();
        long reportedAgeMillis = (clock.monotonicNanos() - clientOrigin.sinceNanos()) / NANOS_PER_MILLI;
        long transitMillis = ageMillis - reportedAgeMillis;
        return transitMillis > hybridClock.maxSkewMillis()
                ? reportedDeadlineNanos - transitMillis * NANOS_PER_MILLI
                : reportedDeadlineNanos;
    }

    /**
     * Schedules the next resend of a request, or its expiry if that comes first. Resends recover lost messages; they
     * start after one second and back off exponentially.
     *
     * @param resend resends the request; it must call this method again
     * @param expire runs at the deadline
     */
    public Timer scheduleResendOrExpiry(TraceRecorder trace, Runnable resend, Runnable expire) {
        long now = clock.monotonicNanos();
        long remainingNanos = Math.max(0, trace.deadlineNanos() - now);
        long elapsedNanos = now - trace.startedNanos();
        long resendDelayNanos = Math.max(RESEND_DELAY_NANOS - elapsedNanos, elapsedNanos);
        return remainingNanos <= resendDelayNanos
                ? timers.after(Duration.ofNanos(remainingNanos), expire)
                : timers.after(Duration.ofNanos(resendDelayNanos), resend);
    }
}

package io.murmur.quorum.call;

import io.murmur.model.Clock;
import io.murmur.model.HybridClock;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.plan.ReplicaPlans;
import io.murmur.spi.Requester;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Computes request deadlines, the timeouts of individual steps, and the resend schedule. */
public final class CallTimes {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Cap on the remaining time that {@link #fractionOfRemaining} divides. */
    private static final long MAX_DIVIDED_NANOS = Duration.ofSeconds(1).toNanos();

    /** Delay before a request without an outcome is first resent. */
    private static final long RESEND_DELAY_NANOS = Duration.ofSeconds(1).toNanos();

    private static final long MIN_OVERLOAD_BACKOFF_NANOS = Duration.ofMillis(5).toNanos();
    private static final long MAX_OVERLOAD_BACKOFF_NANOS =
            Duration.ofMillis(500).toNanos();

    private final Clock clock;
    private final Timers timers;
    private final RandomGenerator random;
    private final HybridClock hybridClock;
    private final ReplicaPlans plans;
    private long smoothedRoundTripNanos;

    CallTimes(QuorumEnvironment environment, HybridClock hybridClock, ReplicaPlans plans) {
        this.clock = environment.clock();
        this.timers = environment.timers();
        this.random = environment.random();
        this.hybridClock = hybridClock;
        this.plans = plans;
    }

    /**
     * Returns whether a change without an idempotency key may still get a new version. If the client has timed out,
     * that version would overwrite anything that the client has written since. A request older than the minimum client
     * timeout therefore needs a client that is still connected. This node must also not have been isolated since that
     * timeout, because a network partition could hide that the client has disconnected.
     *
     * @param startedNanos the arrival time of the request, on the monotonic clock
     */
    public boolean mayStart(long startedNanos, long nowNanos, Requester requester) {
        long earliestTimeoutNanos = startedNanos + Requester.MIN_CLIENT_TIMEOUT_NANOS;
        return nowNanos - earliestTimeoutNanos <= 0
                || (!plans.wasIsolatedSince(earliestTimeoutNanos) && requester.isClientWaiting());
    }

    /** Records how long a majority of replicas took to reply to a request. */
    public void recordRoundTrip(long nanos) {
        smoothedRoundTripNanos += (nanos - smoothedRoundTripNanos) / 8;
    }

    /** Returns the recent average of the round-trip times. */
    public long smoothedRoundTripNanos() {
        return smoothedRoundTripNanos;
    }

    /**
     * Returns a timeout, raised to twice the smoothed round-trip time (RFC 6298). On slow nodes, a fixed timeout would
     * repeat requests that are about to succeed, and so add to the load that delays them.
     */
    public long allowForRoundTrips(long timeoutNanos) {
        return Math.max(timeoutNanos, 2 * smoothedRoundTripNanos);
    }

    /** Schedules a retry after overloaded replicas have rejected a request. The delay grows with the request's age. */
    public Timer afterOverloadBackoff(TraceRecorder trace, Runnable retry) {
        long elapsedNanos = clock.monotonicNanos() - trace.startedNanos();
        long nanos = Math.clamp(elapsedNanos / 4, MIN_OVERLOAD_BACKOFF_NANOS, MAX_OVERLOAD_BACKOFF_NANOS);
        return timers.after(random.nextLong(nanos / 2, nanos), retry);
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
        return clientOrigin == null ? null : observe(clientOrigin.version());
    }

    /** Advances the hybrid clock past a version, or returns the failure if the version is too far in the future. */
    public @Nullable Failure observe(Version version) {
        long tooFarAhead = hybridClock.millisTooFarAhead(version);
        if (tooFarAhead > 0) {
            return new Failure.ClockDrift(tooFarAhead, Failure.Effect.NONE);
        }
        hybridClock.observe(version);
        return null;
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
        long reportedAgeMillis = (clock.monotonicNanos() - clientOrigin.sinceNanos()) / NANOS_PER_MILLI;
        long transitMillis = clock.wallMillis() - clientOrigin.startMillis() - reportedAgeMillis;
        return transitMillis > hybridClock.maxSkewMillis()
                ? reportedDeadlineNanos - transitMillis * NANOS_PER_MILLI
                : reportedDeadlineNanos;
    }

    /**
     * Schedules the next resend of a request, or its expiry if that comes first. Resends recover lost messages; they
     * start after one second, or later on slow nodes, and back off exponentially.
     *
     * @param resend resends the request; it must call this method again
     * @param expire runs at the deadline
     */
    public Timer scheduleResendOrExpiry(TraceRecorder trace, Runnable resend, Runnable expire) {
        long now = clock.monotonicNanos();
        long remainingNanos = Math.max(0, trace.deadlineNanos() - now);
        long elapsedNanos = now - trace.startedNanos();
        long resendDelayNanos = Math.max(allowForRoundTrips(RESEND_DELAY_NANOS) - elapsedNanos, elapsedNanos);
        return remainingNanos <= resendDelayNanos
                ? timers.after(remainingNanos, expire)
                : timers.after(resendDelayNanos, resend);
    }
}

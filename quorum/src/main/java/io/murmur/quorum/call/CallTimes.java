package io.murmur.quorum.call;

import io.murmur.cluster.Timers;
import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Clock;
import io.murmur.model.HybridClock;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Times of calls: how long their callers wait, how long each step may take of that, and when a call is sent once more. */
public final class CallTimes {

    /** So old, by its version, no write is when it comes for the first time; mostly. */
    private static final long OLD_MILLIS = 30;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Of the time that a call has left, so much counts when others can be asked: see {@link #shareOf}. */
    private static final long PATIENCE_NANOS = Duration.ofSeconds(1).toNanos();

    /** After so long without an outcome a call is sent once more. */
    private static final long SEND_AGAIN_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * So long an operation without a name may be begun, and begun anew: clients of Redis that have given up send their command again, with nothing that
     * tells it from a new one, and none of them waits for less than 2 s by default.
     */
    public static final long UNNAMED_NANOS = Duration.ofMillis(1500).toNanos();

    /** So long a client waits at least before it sends a write again; and so long it is stamped anew here. */
    public static final long MIN_WAIT_NANOS = 40_000_000;

    private final Clock clock;
    private final Timers timers;
    private final HybridClock hybridClock;

    CallTimes(Clock clock, Timers timers, HybridClock hybridClock) {
        this.clock = clock;
        this.timers = timers;
        this.hybridClock = hybridClock;
    }

    /**
     * How long to wait for what may still come, when something else can be tried: a share of the time that a call has left. Of that only the next second
     * counts: who can wait for long does not want to.
     */
    public static long shareOf(long leftNanos, int share) {
        return Math.max(0, Math.min(leftNanos, PATIENCE_NANOS)) / share;
    }

    /**
     * Has versions and ballots from now on be greater than the one that a client has chosen.
     *
     * @return why that cannot be; null when it is done
     */
    public @Nullable Failure observe(@Nullable Origin given) {
        long tooFarAhead = given == null ? 0 : hybridClock.millisTooFarAhead(given.version());
        if (tooFarAhead > 0) {
            return new Failure.ClockDrift(tooFarAhead, Failure.Effect.NONE);
        }
        if (given != null) {
            hybridClock.observe(given.version());
        }
        return null;
    }

    /** One that has been on its way for long, as to a node that was frozen, may have been sent again by another way meanwhile. */
    public @Nullable Origin aged(@Nullable Origin given) {
        return given == null
                        || given.again()
                        || clock.wallMillis() - given.version().wallMillis() < OLD_MILLIS
                ? given
                : new Origin(given.version(), given.sinceNanos(), true);
    }

    /**
     * Returns when nobody waits any longer for a client's write. Deadlines travel as the time that was left; how long the request then lay in the
     * socket of this node, as while that was frozen, shows by the write's version alone. Less than clocks may differ is taken for that.
     */
    public long deadline(long toldNanos, @Nullable Origin given) {
        if (given == null) {
            return toldNanos;
        }
        long ageMillis = clock.wallMillis() - given.version().wallMillis();
        long toldAgeMillis = (clock.monotonicNanos() - given.sinceNanos()) / NANOS_PER_MILLI;
        long underWayMillis = ageMillis - toldAgeMillis;
        return underWayMillis > hybridClock.mostApartMillis()
                ? toldNanos - underWayMillis * NANOS_PER_MILLI
                : toldNanos;
    }

    /**
     * Has a call sent again when it has no outcome after a second, and then ever more seldom, while its caller waits: what was sent before the
     * network failed may be lost.
     *
     * @param sendAgain run when that is due; it is to call this again
     * @param expire run instead when the call's time is over
     */
    public Timer awaitOutcome(TraceRecorder track, Runnable sendAgain, Runnable expire) {
        long now = clock.monotonicNanos();
        long leftNanos = Math.max(0, track.deadlineNanos() - now);
        long tookNanos = now - track.startedNanos();
        long patienceNanos = Math.max(SEND_AGAIN_NANOS - tookNanos, tookNanos);
        return leftNanos <= patienceNanos
                ? timers.after(Duration.ofNanos(leftNanos), expire)
                : timers.after(Duration.ofNanos(patienceNanos), sendAgain);
    }
}

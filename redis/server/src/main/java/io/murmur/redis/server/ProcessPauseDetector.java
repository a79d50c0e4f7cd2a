package io.murmur.redis.server;

import io.murmur.redis.session.SessionEnvironment;
import io.netty.channel.Channel;
import java.time.Duration;

/**
 * Detects pauses of the whole process, such as suspension, CPU starvation or a long garbage collection. During a pause,
 * clients may time out and retry on another node. Running their stale commands afterwards could overwrite newer writes.
 *
 * <p>A half-closed connection therefore counts as abandoned after a pause. At other times, the client may simply have
 * finished sending and still expect replies. Thread-safe.
 */
public final class ProcessPauseDetector {

    /** The shortest gap that counts as a pause. Clients are assumed not to time out sooner. */
    private static final Duration MIN_PAUSE = Duration.ofMillis(500);

    /** The maximum interval between checks for a pause. */
    static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    private final long minPauseNanos;
    private final DisconnectCheck disconnectCheck;
    private volatile long pauseEndNanos;
    private volatile long lastCheckNanos;

    /** Checks whether a client has disconnected. */
    interface DisconnectCheck {
        /**
         * Returns whether the client has closed the connection and has sent nothing since {@code sinceNanos}, a
         * {@link System#nanoTime} reading.
         */
        boolean hasDisconnected(Channel client, long sinceNanos);
    }

    /** Creates a detector for pauses of at least 500 ms. */
    public ProcessPauseDetector(SessionEnvironment environment) {
        this(MIN_PAUSE, environment.nanoTime(), environment::hasPeerClosed);
    }

    ProcessPauseDetector(Duration minPause, long nowNanos, DisconnectCheck disconnectCheck) {
        this.minPauseNanos = minPause.toNanos();
        this.disconnectCheck = disconnectCheck;
        this.lastCheckNanos = nowNanos;
        this.pauseEndNanos = nowNanos;
    }

    /**
     * Returns the end time of the last pause, or the creation time if there was none. The first call after a pause
     * detects it.
     *
     * @param nowNanos a {@link System#nanoTime} reading
     */
    long lastPauseEnd(long nowNanos) {
        long gap = nowNanos - lastCheckNanos;
        if (exceedsThreshold(gap)) {
            pauseEndNanos = nowNanos;
        }
        // Written rarely, because all event loops read it. Written last, so that a thread that sees the new value also
        // sees the end of the pause.
        if (gap >= minPauseNanos / 16) {
            lastCheckNanos = nowNanos;
        }
        return pauseEndNanos;
    }

    /** Returns whether a delay is long enough for a client to have timed out. */
    boolean exceedsThreshold(long nanos) {
        return nanos >= minPauseNanos;
    }

    /** Returns whether the client has disconnected without sending anything since the pause ended. */
    boolean hasDisconnected(Channel client, long pauseEndNanos) {
        return disconnectCheck.hasDisconnected(client, pauseEndNanos);
    }
}

package io.murmur.redis.server;

import io.murmur.transport.Transport;
import io.netty.channel.Channel;
import java.time.Duration;

/**
 * Times in which this whole process stood still: it was frozen, had no processor, or collected garbage for long. Commands lie in the sockets
 * meanwhile. Their clients may have given up and sent them again by way of other nodes; done now, they would bury what has been written since.
 *
 * <p>Only after a pause does a client that has closed its side not wait for its answers: at other times it may just have said all that it
 * had to say. From any thread.
 */
public final class Pauses {

    /** No client gives up sooner. */
    private static final Duration LEAST = Duration.ofMillis(500);

    /** So often is looked at least. */
    static final Duration LOOK = Duration.ofMillis(100);

    private final long leastNanos;
    private final Departure departure;
    private volatile long endedNanos;
    private volatile long seenNanos;

    /** Knows who is gone. */
    interface Departure {
        /** Returns whether the client has closed the connection, and has sent nothing since this time of {@link System#nanoTime}. */
        boolean hasLeft(Channel client, long sinceNanos);
    }

    /** Pauses of half a second and more. */
    public Pauses() {
        this(LEAST, System.nanoTime(), Transport::hasLeft);
    }

    Pauses(Duration least, long nowNanos, Departure departure) {
        this.leastNanos = least.toNanos();
        this.departure = departure;
        this.seenNanos = nowNanos;
        this.endedNanos = nowNanos;
    }

    /**
     * Returns when the last pause ended, or when this was made if there was none. Whoever looks first after a pause notices it.
     *
     * @param nowNanos by {@link System#nanoTime}
     */
    long lastEnd(long nowNanos) {
        long gap = nowNanos - seenNanos;
        if (areLongEnough(gap)) {
            endedNanos = nowNanos;
        }
        // Seldom written, since all loops read it. Behind the other: who sees this one new sees that one new.
        if (gap >= leastNanos / 16) {
            seenNanos = nowNanos;
        }
        return endedNanos;
    }

    /** Returns whether a client may give up on an answer for which it has waited so long. */
    boolean areLongEnough(long nanos) {
        return nanos >= leastNanos;
    }

    /** Returns whether the client has given up on all that it had sent before the end of a pause. */
    boolean hasLeft(Channel client, long endedNanos) {
        return departure.hasLeft(client, endedNanos);
    }
}

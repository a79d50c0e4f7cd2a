package io.murmur.redis.server;

import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Measures how long a client has left its output buffer full. Confined to the connection's event loop. */
final class OutputStall {

    private static final int CHECK_MILLIS = 100;
    private static final int TIMEOUT_MILLIS = 5_000;

    private final Channel channel;
    private final BooleanSupplier isFull;
    private final Runnable onChange;
    private @Nullable Future<?> timer;

    /**
     * How long the output buffer has been full. Each periodic check adds a fixed amount, so that a pause of this
     * process does not count against the client.
     */
    private long stalledMillis;

    /**
     * Creates a stall detector for a client's channel.
     *
     * @param isFull returns whether the output waits for the client to read
     * @param onChange called when {@link #isStalled} or {@link #isTimedOut} becomes true
     */
    OutputStall(Channel channel, BooleanSupplier isFull, Runnable onChange) {
        this.channel = channel;
        this.isFull = isFull;
        this.onChange = onChange;
    }

    /** Starts the measurement again. Call it when the output fills or empties, and when the channel closes. */
    void reset() {
        stalledMillis = 0;
        if (timer != null) {
            timer.cancel(false);
        }
        timer = channel.isActive() && isFull.getAsBoolean()
                ? channel.eventLoop()
                        .scheduleWithFixedDelay(this::check, CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS)
                : null;
    }

    private void check() {
        stalledMillis += CHECK_MILLIS;
        if (stalledMillis == CHECK_MILLIS || stalledMillis == TIMEOUT_MILLIS) {
            onChange.run();
        }
    }

    /** Returns whether the buffer has been full for {@value #CHECK_MILLIS} ms. */
    boolean isStalled() {
        return stalledMillis > 0;
    }

    /** Returns whether the buffer has been full for {@value #TIMEOUT_MILLIS} ms. */
    boolean isTimedOut() {
        return stalledMillis >= TIMEOUT_MILLIS;
    }
}

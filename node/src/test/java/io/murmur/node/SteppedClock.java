package io.murmur.node;

import io.murmur.model.Clock;
import java.time.Duration;

/** The system clock, with offsets that a test can change while nodes read it. */
public final class SteppedClock implements Clock {

    private volatile long errorMillis;
    private volatile Duration skipped = Duration.ZERO;

    /** Makes only the wall clock wrong. */
    public void setError(Duration error) {
        errorMillis = error.toMillis();
    }

    /** Sets both clocks ahead of the system's, as if the time had passed. Timers do not fire earlier. */
    void setSkipped(Duration time) {
        skipped = time;
    }

    @Override
    public long monotonicNanos() {
        return System.nanoTime() + skipped.toNanos();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis() + skipped.toMillis() + errorMillis;
    }
}

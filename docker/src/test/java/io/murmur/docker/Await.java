package io.murmur.docker;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Polls conditions in tests. */
public final class Await {

    private static final long POLL_INTERVAL_NANOS = 50_000_000;

    private Await() {}

    /** Waits until the condition holds. On timeout, fails with the given description. */
    static void until(String description, Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("condition not met within " + timeout.toSeconds() + " s: " + description);
            }
            LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
    }

    /** Waits for a fixed time, for faults that must have a minimum duration. */
    static void elapse(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        until("the time passes", time.plusSeconds(10), () -> System.nanoTime() - end >= 0);
    }
}

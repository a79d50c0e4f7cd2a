package io.murmur.node;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Polls a condition until it holds or a timeout expires. */
public final class Await {

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(40);

    private Await() {}

    /** Waits up to 40 seconds for the condition, then fails with the given description. */
    public static void until(String description, BooleanSupplier condition) {
        until(description, WAIT_TIMEOUT, condition);
    }

    /** Waits up to the given timeout for the condition, then fails with the given description. */
    public static void until(String description, Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("not within " + timeout.toSeconds() + " s: " + description);
            }
            LockSupport.parkNanos(2_000_000);
        }
    }
}

package io.murmur.model;

import java.util.concurrent.atomic.AtomicInteger;

/** Joins callbacks: runs an action when all parts of an operation have ended. */
public final class Countdown {

    private Countdown() {}

    /**
     * Returns a thread-safe callback that must be called {@code count} times. The last call runs the action. If there
     * may be no tasks, add one to the count, and call the callback after starting them.
     */
    public static Runnable of(int count, Runnable action) {
        AtomicInteger remaining = new AtomicInteger(count);
        return () -> {
            int left = remaining.decrementAndGet();
            Invariants.checkNotNegative(left, "unfinished tasks");
            if (left == 0) {
                action.run();
            }
        };
    }
}

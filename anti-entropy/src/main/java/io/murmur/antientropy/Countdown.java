package io.murmur.antientropy;

import io.murmur.model.Invariants;

/**
 * Runs a callback once a number of tasks have completed. The caller must count down one extra time after starting all
 * tasks, so that the callback cannot run before then.
 */
final class Countdown {

    private final Runnable callback;
    private int remaining;

    Countdown(int tasks, Runnable callback) {
        this.remaining = tasks + 1;
        this.callback = callback;
    }

    void countDown() {
        Invariants.checkNotNegative(--remaining, "unfinished repair tasks");
        if (remaining == 0) {
            callback.run();
        }
    }
}

package io.murmur.client;

import io.murmur.model.Clock;
import java.time.Duration;

/** A client's clock that stands until a test moves it, so that no call's time is over because the machine is busy. Safe from any thread. */
final class StandingClock implements Clock {

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** Shorter than any pause after a third attempt. */
    private static final Duration LAST_MOMENT = Duration.ofMillis(30);

    private final long startNanos = System.nanoTime();
    private long passedNanos;
    private boolean isRunning;
    private long runningSinceNanos;
    private int attempts;

    /** The cache of a new client that goes by this clock. */
    BlockingCache<String, String> texts(FakeCluster cluster) {
        return FakeCluster.texts(cluster.client(builder -> builder.clock(this).callTimeout(CALL_TIMEOUT)))
                .blocking();
    }

    synchronized void advance(Duration by) {
        passedNanos += by.toNanos();
    }

    /**
     * The same reaction, for a test with one call of {@link #texts} that fails again and again. The clock runs from the call's first attempt. At the
     * third it stops just before the deadline: there is no time for a fourth, and no answer is late.
     */
    FakeNode.Reaction forThreeAttempts(FakeNode.Reaction reaction) {
        return (request, peer) -> {
            countAttempt();
            reaction.to(request, peer);
        };
    }

    private synchronized void countAttempt() {
        attempts++;
        if (attempts == 1) {
            isRunning = true;
            runningSinceNanos = System.nanoTime();
        } else if (attempts == 3) {
            isRunning = false;
            passedNanos = CALL_TIMEOUT.minus(LAST_MOMENT).toNanos();
        }
    }

    @Override
    public synchronized long monotonicNanos() {
        return startNanos + passedNanos + (isRunning ? System.nanoTime() - runningSinceNanos : 0);
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }
}

package io.murmur.datatypes.page;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Limits the number of large fetches in flight, because their size is unknown until they complete. Thread-safe. */
final class FetchQueue {
    private final int maxRunning;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unfinished = new AtomicInteger();

    FetchQueue(int maxRunning) {
        this.maxRunning = maxRunning;
    }

    /** Starts a fetch in arrival order, on any thread. Each fetch must lead to one call of {@link #onFinished}. */
    void submit(Runnable fetch) {
        waiting.add(fetch);
        if (unfinished.incrementAndGet() <= maxRunning) {
            waiting.remove().run();
        }
    }

    void onFinished() {
        if (unfinished.decrementAndGet() >= maxRunning) {
            waiting.remove().run();
        }
    }
}

package io.murmur.testing.redis.migration;

import io.murmur.fixtures.Await;
import io.murmur.testing.redis.migration.RedisRouter.Write;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/** Sends batches of writes at a fixed rate on a thread of its own, until it is closed. Thread-safe. */
final class PacedWriter implements AutoCloseable {

    private static final int BATCHES_PER_SECOND = 50;
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1) / BATCHES_PER_SECOND;

    private final RedisRouter router;
    private final AtomicLong acknowledged = new AtomicLong();
    private final CompletableFuture<Void> running;
    private volatile long firstAcknowledgedNanos;
    private volatile long lastAcknowledgedNanos;
    private volatile boolean isClosed;

    /**
     * Starts to write.
     *
     * @param batches returns the given number of writes
     */
    PacedWriter(RedisRouter router, int writesPerSecond, IntFunction<List<Write>> batches) {
        this.router = router;
        this.running = CompletableFuture.runAsync(
                () -> run(writesPerSecond / BATCHES_PER_SECOND, batches),
                task -> Thread.ofPlatform().daemon().name("writer").start(task));
    }

    private void run(int batchSize, IntFunction<List<Write>> batches) {
        for (long due = System.nanoTime(); !isClosed; due += INTERVAL_NANOS) {
            LockSupport.parkNanos(due - System.nanoTime());
            int count = router.send(batches.apply(batchSize));
            if (count > 0) {
                lastAcknowledgedNanos = System.nanoTime();
                if (acknowledged.get() == 0) {
                    firstAcknowledgedNanos = lastAcknowledgedNanos;
                }
                acknowledged.addAndGet(count);
            }
            // Makes up for a short delay, but not for an outage.
            due = Math.max(due, System.nanoTime() - TimeUnit.SECONDS.toNanos(1));
        }
    }

    /** Waits until this many more writes have been acknowledged. */
    void awaitWrites(int count) {
        long goal = acknowledged.get() + count;
        Await.until(count + " writes are acknowledged", Duration.ofMinutes(3), () -> {
            running.getNow(null);
            return acknowledged.get() >= goal;
        });
    }

    /** Returns the average rate of acknowledged writes. */
    long writesPerSecond() {
        return Math.round(acknowledged.get() * 1e9 / (lastAcknowledgedNanos - firstAcknowledgedNanos));
    }

    /** Returns the time from the last acknowledgement that another writer received until this writer's first. */
    Duration pauseAfter(PacedWriter previous) {
        return Duration.ofNanos(firstAcknowledgedNanos - previous.lastAcknowledgedNanos);
    }

    /** Stops after the current batch has been answered. */
    void finish() {
        isClosed = true;
        running.join();
        router.close();
    }

    /** Stops immediately, also if the server is paused. */
    @Override
    public void close() {
        isClosed = true;
        router.close();
        running.join();
    }
}

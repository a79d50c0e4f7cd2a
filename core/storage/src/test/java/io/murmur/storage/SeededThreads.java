package io.murmur.storage;

import io.murmur.model.Clock;
import io.murmur.spi.Loop;
import io.murmur.spi.Timers;
import io.murmur.storage.compaction.CompactionStrategy;
import io.murmur.storage.runtime.StoreThreads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Simulates a store's threads on one thread, with a seeded random interleaving. Log and shard tasks run in order, and
 * background tasks in any order. Time advances only through {@link #advance}.
 */
final class SeededThreads implements Clock, Timers {

    private final RandomGenerator random;
    private final ArrayDeque<Runnable> log = new ArrayDeque<>();
    private final List<ArrayDeque<Runnable>> shards = new ArrayList<>();
    private final List<Runnable> background = new ArrayList<>();
    private final List<ScheduledTask> scheduled = new ArrayList<>();
    private Executor logTasks = log::addLast;
    private final List<Runnable> held = new ArrayList<>();
    private boolean isCompactionHeld;
    private long nanos;

    private record ScheduledTask(long atNanos, Runnable task) {}

    SeededThreads(RandomGenerator random, int shardCount) {
        this.random = random;
        for (int shard = 0; shard < shardCount; shard++) {
            shards.add(new ArrayDeque<>());
        }
    }

    StoreThreads threads() {
        List<Executor> executors = new ArrayList<>();
        shards.forEach(tasks -> executors.add(tasks::addLast));
        return new StoreThreads(log(), background(), background(), executors, this);
    }

    Executor log() {
        return task -> logTasks.execute(task);
    }

    void setLogExecutor(Executor other) {
        logTasks = other;
    }

    Executor background() {
        return task -> (isCompactionHeld && task.getClass().getNestHost() == CompactionStrategy.class
                        ? held
                        : background)
                .add(task);
    }

    /** Stops or resumes the tasks of compactions, as if they were very slow. */
    void holdCompactions(boolean isHeld) {
        isCompactionHeld = isHeld;
        background.addAll(held);
        held.clear();
    }

    Executor shard(int index) {
        return shards.get(index)::addLast;
    }

    /** Returns a shard's event loop. All loops share the same timers. */
    Loop loop(int index) {
        return new Loop() {
            @Override
            public void execute(Runnable task) {
                shard(index).execute(task);
            }

            @Override
            public boolean isCurrent() {
                return false;
            }

            @Override
            public Timers timers() {
                return SeededThreads.this;
            }
        };
    }

    /** Runs one task of a random thread. Returns false if no task is queued. */
    boolean step() {
        List<ArrayDeque<Runnable>> busy = new ArrayList<>();
        for (ArrayDeque<Runnable> tasks : shards) {
            if (!tasks.isEmpty()) {
                busy.add(tasks);
            }
        }
        if (!log.isEmpty()) {
            busy.add(log);
        }
        int choice = random.nextInt(Math.max(1, busy.size() + (background.isEmpty() ? 0 : 1)));
        if (choice < busy.size()) {
            busy.get(choice).removeFirst().run();
            return true;
        }
        if (!background.isEmpty()) {
            background.remove(random.nextInt(background.size())).run();
            return true;
        }
        return false;
    }

    void runUntilIdle() {
        while (step()) {
            // The loop condition does the work.
        }
    }

    /** Runs tasks until the condition holds, and fails if they run out first. */
    void runUntil(BooleanSupplier done) {
        while (!done.getAsBoolean()) {
            if (!step()) {
                throw new AssertionError("no tasks are left, but the awaited condition is still false");
            }
        }
    }

    /** Advances time, and queues the tasks of expired timers. */
    void advance(Duration time) {
        nanos += time.toNanos();
        for (ScheduledTask timer : List.copyOf(scheduled)) {
            if (timer.atNanos <= nanos) {
                scheduled.remove(timer);
                shards.get(0).addLast(timer.task);
            }
        }
    }

    int pendingTimers() {
        return scheduled.size();
    }

    @Override
    public long monotonicNanos() {
        return nanos;
    }

    @Override
    public long wallMillis() {
        return 1_800_000_000_000L + nanos / 1_000_000;
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        ScheduledTask timer = new ScheduledTask(nanos + delay.toNanos(), task);
        scheduled.add(timer);
        return () -> {
            scheduled.remove(timer);
            shards.get(0).remove(task);
        };
    }
}

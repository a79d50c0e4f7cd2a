package io.murmur.storage;

import io.murmur.model.Clock;
import io.murmur.spi.Timers;
import io.murmur.storage.runtime.StoreThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** Provides real threads and the system clock for a store. */
final class RealThreads implements Clock, AutoCloseable {

    private final List<ScheduledExecutorService> shards = new ArrayList<>();
    private final ExecutorService log;
    private final ExecutorService background;

    RealThreads(int shardCount) {
        ThreadFactory daemons = task -> {
            Thread thread = new Thread(task);
            thread.setDaemon(true);
            return thread;
        };
        for (int shard = 0; shard < shardCount; shard++) {
            shards.add(Executors.newSingleThreadScheduledExecutor(daemons));
        }
        log = Executors.newSingleThreadExecutor(daemons);
        background = Executors.newFixedThreadPool(2, daemons);
    }

    ScheduledExecutorService shard(int index) {
        return shards.get(index);
    }

    StoreThreads threads() {
        Timers timers = (delay, task) -> {
            var waiting = shards.get(0).schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            return () -> waiting.cancel(false);
        };
        return new StoreThreads(log, background, background, List.copyOf(shards), timers);
    }

    @Override
    public long monotonicNanos() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    /** Shuts down without interrupting, because an interrupt would close the file channel in use. */
    @Override
    public void close() {
        shards.forEach(ExecutorService::shutdown);
        log.shutdown();
        background.shutdown();
    }
}

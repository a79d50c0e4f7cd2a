package io.murmur.storage.runtime;

import io.murmur.model.Countdown;
import io.murmur.spi.Loop;
import io.murmur.spi.Timers;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The executors of a store. The store starts no threads, so that the simulator can run it on one. Never interrupt these
 * threads while they have work: an interrupt permanently closes the file channel in use.
 *
 * @param log runs commit log appends and fsyncs, one at a time
 * @param reads runs SSTable reads for requests; may have several threads
 * @param background runs flushes and compactions; may have several threads
 * @param shards the event loop of each shard
 * @param timers the timers of shard 0, used on its thread
 */
public record StoreThreads(Executor log, Executor reads, Executor background, List<Executor> shards, Timers timers) {

    /** Checks that the caller runs on a shard's thread, if that shard's executor is a {@link Loop}. */
    public void checkOnShard(int shard) {
        if (shards.get(shard) instanceof Loop loop) {
            loop.checkCurrent();
        }
    }

    /** Returns the timers of a shard if its executor is a {@link Loop}, or else those of shard 0. */
    public Timers timersOf(int shard) {
        return shards.get(shard) instanceof Loop loop ? loop.timers() : timers;
    }

    /** Runs a task on a shard's thread, or drops it if that thread has shut down. */
    public void runOnShard(int shard, Runnable task) {
        try {
            shards.get(shard).execute(task);
        } catch (RejectedExecutionException ignored) {
            // The process is stopping, and acknowledged data is on disk.
        }
    }

    /**
     * Runs an asynchronous task on each shard's thread, and then the callback on the thread that finishes last.
     *
     * @param parts the object of each shard, in shard order
     * @param task receives a shard's object, and a callback to run once when it has finished
     */
    public <T> void runOnEachShard(List<T> parts, BiConsumer<T, Runnable> task, Runnable callback) {
        Runnable onShardDone = Countdown.of(parts.size(), callback);
        forEachShard(parts, part -> task.accept(part, onShardDone));
    }

    /**
     * Runs a task on each shard's thread, without waiting for it.
     *
     * @param parts the object of each shard, in shard order
     */
    public <T> void forEachShard(List<T> parts, Consumer<T> task) {
        for (int shard = 0; shard < parts.size(); shard++) {
            T part = parts.get(shard);
            runOnShard(shard, () -> task.accept(part));
        }
    }
}

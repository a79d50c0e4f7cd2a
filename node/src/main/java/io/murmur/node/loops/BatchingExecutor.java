package io.murmur.node.loops;

import io.murmur.transport.SharedLoop;
import io.netty.channel.EventLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs tasks in order on a worker thread, such as that of the commit log. While all loops of a group share one thread,
 * a task of one loop starts only after the others have had their turn, and after they have seen the result of the
 * previous task. Their writes thus share an fsync, as those of a single loop do.
 *
 * <p>Loops on different threads never wait for each other. A task from any other thread also starts the earlier ones.
 * Thread-safe.
 */
public final class BatchingExecutor implements Executor {
    private final ElasticLoopGroup loops;
    private final Executor whenIdle;
    private final Executor worker;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Whether a deferred run is pending or running. That run then takes care of any new tasks. */
    private final AtomicBoolean isDeferred = new AtomicBoolean();

    /**
     * Creates the executor.
     *
     * @param worker runs one task at a time, in order
     */
    public BatchingExecutor(ElasticLoopGroup loops, Executor worker) {
        this.loops = loops;
        this.whenIdle = SharedLoop.whenIdle((EventLoop) loops.iterator().next());
        this.worker = worker;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (loops.activeThreads() == 1 && loops.inAnyLoop()) {
            defer();
        } else {
            worker.execute(this::runTasks);
        }
    }

    private void defer() {
        if (isDeferred.compareAndSet(false, true)) {
            try {
                whenIdle.execute(() -> worker.execute(this::runDeferred));
            } catch (RejectedExecutionException e) {
                worker.execute(this::runDeferred);
            }
        }
    }

    private void runDeferred() {
        try {
            runTasks();
        } finally {
            isDeferred.set(false);
            if (!tasks.isEmpty()) {
                defer();
            }
        }
    }

    /** Runs the tasks that are queued now. A task that throws does not delay the others. */
    private void runTasks() {
        int left = tasks.size();
        try {
            while (left-- > 0) {
                tasks.remove().run();
            }
        } finally {
            if (left > 0) {
                worker.execute(this::runTasks);
            }
        }
    }
}

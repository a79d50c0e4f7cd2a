package io.murmur.security;

import io.netty.channel.Channel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs TLS handshake computations on a dedicated thread, so that unauthenticated clients cannot stall the event loops.
 * The queue is bounded, and tasks of closed connections are skipped. Thread-safe.
 */
final class TlsHandshakeExecutor implements AutoCloseable {

    /** Maximum number of queued handshake tasks. Each takes 1 to 2 ms, and clients time out after 2 s. */
    static final int MAX_WAITING = 256;

    private final ThreadPoolExecutor thread;

    TlsHandshakeExecutor(String threadName) {
        this.thread = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(MAX_WAITING),
                new DefaultThreadFactory(threadName, true));
    }

    /**
     * Returns the executor for one channel's handshake. It rejects tasks when the queue is full, which fails the
     * handshake.
     */
    Executor forChannel(Channel channel) {
        return task -> execute(channel, task);
    }

    private void execute(Channel channel, Runnable task) {
        try {
            thread.execute(() -> {
                if (channel.isActive()) {
                    task.run();
                }
            });
        } catch (RejectedExecutionException e) {
            throw new RejectedExecutionException("too many TLS handshakes are queued on this node", e);
        }
    }

    /** Stops the thread and silently discards queued tasks. */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}

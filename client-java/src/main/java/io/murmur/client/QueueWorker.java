package io.murmur.client;

/**
 * Receives the messages of a {@link QueueView}, and runs a {@link QueueHandler} for each on a virtual thread. It
 * extends the visibility timeout while a handler runs, and keeps trying while the cluster is unavailable. It keeps the
 * JVM alive until it or its client is closed. Thread-safe.
 */
public interface QueueWorker extends AutoCloseable {

    /**
     * Stops receiving, and waits for the running handlers. Interrupts those that exceed the
     * {@linkplain WorkerOptions#stopTimeout stop timeout}, and returns; their messages are delivered again unless they
     * complete after all. If a handler calls this method, it does not wait.
     */
    @Override
    void close();
}

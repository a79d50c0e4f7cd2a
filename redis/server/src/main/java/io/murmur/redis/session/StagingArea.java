package io.murmur.redis.session;

/** The staging area of a transaction or a script: its changes take effect together, or not at all. */
public interface StagingArea {

    /** Runs {@code task} after the staged changes have been committed. */
    void afterCommit(Runnable task);

    /**
     * Ensures that slow work runs on a worker thread. On a shard's event loop, throws an exception that restarts the
     * whole transaction or script on a worker thread.
     */
    void requireWorkerThread();

    /** Returns the recorder that collects the commands of this transaction or script for statistics and monitoring. */
    CommandRecorder recorderFor(ClientSession session);
}

package io.murmur.redis.session;

/** The staging area of a transaction or a script: its changes take effect together, or not at all. */
public interface StagingArea {

    /** Runs {@code task} after the staged changes have been committed. */
    void afterCommit(Runnable task);

    /**
     * Declares that slow work follows. If the stage runs on a shard's event loop, this method throws, and the whole
     * transaction or script restarts on a worker thread.
     */
    void requireWorkerThread();

    /** Returns the recorder for the commands that {@code session} runs on this stage. */
    CommandRecorder recorderFor(ClientSession session);
}

package io.murmur.storage.runtime;

import java.util.concurrent.Semaphore;

/** Counts running background jobs, so that closing the store can wait for them and prevent new ones. Thread-safe. */
public final class BackgroundJobs {

    private final Semaphore permits = new Semaphore(Integer.MAX_VALUE);
    private volatile boolean closing;

    /**
     * Registers a job, which must call {@link #finish}. Returns false if the store is closing and the job must not
     * start.
     */
    public boolean tryStart() {
        return !closing && permits.tryAcquire();
    }

    public void finish() {
        permits.release();
    }

    /** Returns whether the store is closing. Long jobs poll this and abort. */
    public boolean isClosing() {
        return closing;
    }

    /** Rejects new jobs, and blocks until all running jobs have finished. */
    public void close() {
        closing = true;
        permits.acquireUninterruptibly(Integer.MAX_VALUE);
    }
}

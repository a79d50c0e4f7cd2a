package io.murmur.storage.runtime;

import java.util.concurrent.Semaphore;

/** Count of what is under way in the background, so that closing can wait for its end and nothing begins after it. From any thread. */
public final class BackgroundJobs {

    private final Semaphore permits = new Semaphore(Integer.MAX_VALUE);
    private volatile boolean closing;

    /** Takes part until {@link #end}; false when the store is closing: then the job must not begin. */
    public boolean begin() {
        return !closing && permits.tryAcquire();
    }

    public void end() {
        permits.release();
    }

    /** Long jobs ask now and then, and give up. */
    public boolean areClosing() {
        return closing;
    }

    /** Returns when the last one has ended. */
    public void close() {
        closing = true;
        permits.acquireUninterruptibly(Integer.MAX_VALUE);
    }
}

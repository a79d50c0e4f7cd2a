package io.murmur.redis.session;

import io.murmur.peer.Publication;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The staging area of a transaction or a script: its changes take effect together, or not at all. */
public interface StagingArea {

    /** Runs {@code task} after the staged changes have been committed. */
    void afterCommit(Runnable task);

    /** Delays the reply to the whole transaction. Call it in a task of {@link #afterCommit}. */
    void delayReply(long nanos);

    /** Keeps uncommitted state other than keys for the later commands of this run. */
    <T> void attach(Class<T> type, T state);

    /** Returns the {@linkplain #attach attached} state of a type, or null if there is none. */
    <T> @Nullable T attachment(Class<T> type);

    /** Publishes a message after the commit, in the order of the commits that write the same keys. */
    void publish(Publication message);

    /**
     * Ensures that slow work runs on a worker thread. On a shard's event loop, throws an exception that restarts the
     * whole transaction or script on a worker thread.
     */
    void requireWorkerThread();

    /** Counts memory until the commit, or releases it if the number is negative. Aborts the run if it does not fit. */
    void reserve(long bytes);

    /** Blocks until the requests to list or count keys have completed, and runs their callbacks. */
    void awaitListings();

    /** Returns a generator that repeats its sequence in each attempt, so that a retry selects the same keys. */
    RandomGenerator random();

    /** Returns {@link System#nanoTime} at the start of the first attempt. */
    long startNanos();

    /** Returns the recorder that collects the commands of this transaction or script for statistics and monitoring. */
    CommandRecorder recorderFor(ClientSession session);
}

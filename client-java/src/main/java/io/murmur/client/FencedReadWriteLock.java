package io.murmur.client;

import java.util.concurrent.locks.ReadWriteLock;

/**
 * A cluster-wide pair of locks: any number of threads can hold the read lock while no other thread holds the write
 * lock. Both are reentrant and leased, and have fencing tokens and an {@linkplain FencedLock#async asynchronous view}.
 * Thread-safe.
 *
 * <p>Readers and writers are served in order of arrival, so neither starve. The readers of one client share a lease. A
 * reader can join it for 100 ms after it was granted, even if a writer of another client is waiting.
 *
 * <p>A writer can <i>downgrade</i>: it acquires the read lock, and then releases the write lock. No other writer gets
 * the lock in between. The opposite would deadlock: if a thread holds only the read lock, all blocking and {@code
 * tryLock} methods of the write lock throw {@link IllegalStateException}.
 */
public interface FencedReadWriteLock extends ReadWriteLock {
    /**
     * Returns the lock for readers. A reader's fencing token is higher than those of earlier writers, and lower than
     * those of later ones. Readers can have equal tokens, and a writer that downgrades keeps its token.
     */
    @Override
    FencedLock readLock();

    /** Returns the lock for writers. A writer's fencing token is higher than those of all earlier holders. */
    @Override
    FencedLock writeLock();
}

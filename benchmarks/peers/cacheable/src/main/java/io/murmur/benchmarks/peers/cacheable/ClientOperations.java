package io.murmur.benchmarks.peers.cacheable;

import java.util.concurrent.locks.Lock;

/** The measured operations of a cache's client, apart from cache hits. Not every cache has all. Thread-safe. */
@FunctionalInterface
interface ClientOperations {
    /** Acquires and releases a named lock. */
    void lockAndUnlock(String name);

    /** Acquires and releases a lock. */
    @SuppressWarnings("LockNotBeforeTry") // The critical section is empty.
    static void lockAndUnlock(Lock lock) {
        lock.lock();
        lock.unlock();
    }

    /** Appends a message to the queue. */
    default void send(String message) {
        throw new UnsupportedOperationException("no queue");
    }

    /** Receives one message and then acknowledges it, or returns false if the queue is empty. */
    default boolean receiveAndAcknowledge() throws InterruptedException {
        throw new UnsupportedOperationException("no queue");
    }

    /** Reads two different counters, and moves 1 from the first to the second, in a transaction. */
    default void transfer(String from, String to) {
        throw new UnsupportedOperationException("no transactions");
    }
}

package io.murmur.client;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A reentrant lock that one thread in the whole cluster holds at a time, unless it is the read lock of a
 * {@link FencedReadWriteLock}. Waiting processes acquire it in order of arrival. Thread-safe. Methods that acquire or
 * release the lock must not be called on the client's event loop.
 *
 * <pre>{@code
 * FencedLock lock = client.lock("invoice:42");
 * lock.lock();
 * try {
 *     invoices.update(invoice, lock.fencingToken());
 * } finally {
 *     lock.unlock();
 * }
 * }</pre>
 *
 * <p>The holder has a <i>lease</i>, which the client renews. If the process dies, pauses or cannot reach the cluster
 * for a whole lease, another thread can acquire the lock. Two valid leases never overlap, but a thread can keep running
 * after its lease has ended. The protected resource should therefore check the {@link #fencingToken}.
 *
 * <p>A lock stays held if its thread ends without unlocking it. Re-entering a lock whose lease was lost throws
 * {@link LeaseLostException}.
 */
public interface FencedLock extends Lock {
    /**
     * Acquires the lock. Waits for as long as it is held or the cluster is unavailable.
     *
     * @throws MurmurException if the client is closed, or the failure is permanent, such as a missing permission
     */
    @Override
    void lock();

    /**
     * Acquires the lock like {@link #lock}, unless the thread is interrupted.
     *
     * @throws InterruptedException if the thread is interrupted; it has then not acquired the lock
     */
    @Override
    void lockInterruptibly() throws InterruptedException;

    /**
     * Acquires the lock if no other thread holds it or waits for it, and returns whether it did.
     *
     * @throws MurmurException if the request fails; the thread has then not acquired the lock
     */
    @Override
    boolean tryLock();

    /**
     * Waits up to the given time for the lock, and returns whether it was acquired. A request in flight is awaited, so
     * a slow cluster can extend the wait by the request timeout.
     *
     * @throws MurmurException if the last request fails; the thread has then not acquired the lock
     * @throws InterruptedException if the thread is interrupted
     */
    @Override
    boolean tryLock(long time, TimeUnit unit) throws InterruptedException;

    /**
     * Decrements the hold count, and releases the lock when it reaches 0. If the request fails, this method returns
     * normally and the client retries in the background.
     *
     * @throws LeaseLostException if this ends the last hold, and the lease had been lost
     * @throws IllegalMonitorStateException if the current thread has not acquired the lock
     */
    @Override
    void unlock();

    /**
     * Returns the current thread's fencing token: a positive number below 2<sup>53</sup> that is higher than the tokens
     * of all earlier holders that it excludes. Re-entry, renewal and the loss of the lease do not change it.
     *
     * @throws IllegalMonitorStateException if the current thread has not acquired the lock
     */
    long fencingToken();

    /** Returns whether the current thread holds the lock with a valid lease. Does not contact the cluster. */
    boolean isLeaseValid();

    /** Returns how many times the current thread must still call {@link #unlock}, even if its lease was lost. */
    int holdCount();

    /** Returns the asynchronous view of this lock. Its holders compete with threads like any other holder. */
    AsyncLock async();

    /**
     * Not supported.
     *
     * @throws UnsupportedOperationException always
     */
    @Override
    Condition newCondition();
}

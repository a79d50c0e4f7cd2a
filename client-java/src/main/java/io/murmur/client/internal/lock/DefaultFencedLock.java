package io.murmur.client.internal.lock;

import io.murmur.client.AsyncLock;
import io.murmur.client.FencedLock;
import io.murmur.model.Key;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;

/** Implements {@link FencedLock} by binding the leases of an {@link AsyncLock} to threads. */
final class DefaultFencedLock implements FencedLock {
    record Owner(Key key, Thread thread) {}

    /** A thread's lease and hold counts. A writer that also takes the read lock uses one lease for both. */
    record Hold(DefaultLease lease, int exclusiveCount, int sharedCount) {
        int count(boolean isShared) {
            return isShared ? sharedCount : exclusiveCount;
        }

        Hold plus(boolean isShared, int delta) {
            return isShared
                    ? new Hold(lease, exclusiveCount, Math.addExact(sharedCount, delta))
                    : new Hold(lease, Math.addExact(exclusiveCount, delta), sharedCount);
        }
    }

    private final DefaultAsyncLock async;
    private final LeaseRequest request;

    /** All locks of a client share this map. */
    private final Map<Owner, Hold> holds;

    DefaultFencedLock(DefaultAsyncLock async, Map<Owner, Hold> holds) {
        this.async = async;
        this.request = async.request();
        this.holds = holds;
    }

    @Override
    public void lock() {
        if (!reenter()) {
            enter(async.awaitUninterruptibly(DefaultLease.FOREVER_NANOS));
        }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        tryLock(DefaultLease.FOREVER_NANOS, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean tryLock() {
        return reenter() || enter(async.awaitUninterruptibly(0));
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        long waitNanos = unit.toNanos(time);
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return reenter() || enter(async.await(waitNanos));
    }

    private boolean enter(@Nullable DefaultLease lease) {
        if (lease != null) {
            holds.put(owner(), new Hold(lease, 0, 0).plus(request.isShared(), 1));
        }
        return lease != null;
    }

    private boolean reenter() {
        Hold hold = holds.get(owner());
        if (hold == null) {
            return false;
        }
        if (!request.isShared() && hold.exclusiveCount() == 0) {
            throw new IllegalStateException("the current thread holds the read lock, so waiting for " + request
                    + " would deadlock; release the read lock first");
        }
        if (!hold.lease().isLeaseValid()) {
            throw request.lostException("call unlock() before locking it again");
        }
        holds.put(owner(), hold.plus(request.isShared(), 1));
        return true;
    }

    @Override
    public void unlock() {
        Hold hold = requireHold().plus(request.isShared(), -1);
        boolean isLost = hold.count(request.isShared()) == 0 && !hold.lease().isLeaseValid();
        if (hold.exclusiveCount() == 0 && hold.sharedCount() == 0) {
            holds.remove(owner());
            hold.lease().close();
        } else {
            holds.put(owner(), hold);
            if (!request.isShared() && hold.exclusiveCount() == 0) {
                hold.lease().downgrade();
            }
        }
        if (isLost) {
            throw request.lostException("another thread may have held the lock since then");
        }
    }

    @Override
    public long fencingToken() {
        return requireHold().lease().fencingToken();
    }

    @Override
    public boolean isLeaseValid() {
        Hold hold = hold();
        return hold != null && hold.lease().isLeaseValid();
    }

    @Override
    public int holdCount() {
        Hold hold = hold();
        return hold == null ? 0 : hold.count(request.isShared());
    }

    @Override
    public AsyncLock async() {
        return async;
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a FencedLock has no conditions");
    }

    private Owner owner() {
        return new Owner(request.key(), Thread.currentThread());
    }

    /** Returns the current thread's hold, or null if the thread does not hold this lock. */
    private @Nullable Hold hold() {
        Hold hold = holds.get(owner());
        return hold == null || hold.count(request.isShared()) == 0 ? null : hold;
    }

    private Hold requireHold() {
        Hold hold = hold();
        if (hold == null) {
            throw new IllegalMonitorStateException("the current thread does not hold " + request);
        }
        return hold;
    }

    @Override
    public String toString() {
        return "FencedLock[" + request.name() + "]";
    }
}

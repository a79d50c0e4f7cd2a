package io.murmur.client.internal.lock;

import io.murmur.client.FencedLock;
import io.murmur.client.LeaseLostException;
import io.murmur.client.internal.options.DefaultLockOptions;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;

/** Implements {@link FencedLock}. All instances of a client share their hold counts. */
final class DefaultFencedLock implements FencedLock {
    record Owner(String name, Thread thread) {}

    record Hold(Leases.Lease lease, int count) {}

    private final Leases leases;
    private final Map<Owner, Hold> holds;
    private final Leases.Resource resource;
    private final DefaultLockOptions options;

    DefaultFencedLock(Leases leases, Map<Owner, Hold> holds, Leases.Resource resource, DefaultLockOptions options) {
        this.leases = leases;
        this.holds = holds;
        this.resource = resource;
        this.options = options;
    }

    @Override
    public void lock() {
        if (!reenter()) {
            enter(leases.acquireUninterruptibly(resource, 1, options, Leases.FOREVER_NANOS));
        }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        tryLock(Leases.FOREVER_NANOS, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean tryLock() {
        return reenter() || enter(leases.acquireUninterruptibly(resource, 1, options, 0));
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        long waitNanos = unit.toNanos(time);
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return reenter() || enter(leases.acquire(resource, 1, options, waitNanos));
    }

    private boolean enter(Leases.@Nullable Lease lease) {
        if (lease != null) {
            holds.put(owner(), new Hold(lease, 1));
        }
        return lease != null;
    }

    private boolean reenter() {
        Hold hold = holds.get(owner());
        if (hold == null) {
            return false;
        }
        if (!hold.lease().isLeaseValid()) {
            throw leaseLost("call unlock() before locking it again");
        }
        holds.put(owner(), new Hold(hold.lease(), Math.incrementExact(hold.count())));
        return true;
    }

    @Override
    public void unlock() {
        Hold hold = requireHold();
        if (hold.count() > 1) {
            holds.put(owner(), new Hold(hold.lease(), hold.count() - 1));
            return;
        }
        holds.remove(owner());
        boolean wasValid = hold.lease().isLeaseValid();
        hold.lease().close();
        if (!wasValid) {
            throw leaseLost("another thread may have held the lock since then");
        }
    }

    @Override
    public long fencingToken() {
        return requireHold().lease().fencingToken();
    }

    @Override
    public boolean isLeaseValid() {
        Hold hold = holds.get(owner());
        return hold != null && hold.lease().isLeaseValid();
    }

    @Override
    public int holdCount() {
        Hold hold = holds.get(owner());
        return hold == null ? 0 : hold.count();
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a FencedLock has no conditions");
    }

    private Owner owner() {
        return new Owner(resource.name(), Thread.currentThread());
    }

    private Hold requireHold() {
        Hold hold = holds.get(owner());
        if (hold == null) {
            throw new IllegalMonitorStateException("the current thread does not hold lock '" + resource.name() + "'");
        }
        return hold;
    }

    private LeaseLostException leaseLost(String advice) {
        return new LeaseLostException("the lease of lock '" + resource.name() + "' was lost; " + advice);
    }

    @Override
    public String toString() {
        return "FencedLock[" + resource.name() + "]";
    }
}

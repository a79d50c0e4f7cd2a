package io.murmur.client.internal.lock;

import io.murmur.client.LeaseLostException;
import io.murmur.client.internal.options.DefaultLockOptions;
import io.murmur.model.Key;
import io.murmur.protocol.lock.LeaseClaim;
import java.util.Locale;

/** Describes what a handle acquires: {@code permits} of the {@code limit} permits of a lock or semaphore. */
record LeaseRequest(LeaseKind kind, String name, Key key, int permits, int limit, DefaultLockOptions options) {
    LeaseRequest {
        if (permits < 1 || permits > limit) {
            throw new IllegalArgumentException("permits must be from 1 to " + limit + ", not " + permits);
        }
    }

    LeaseRequest withPermits(int count) {
        return new LeaseRequest(kind, name, key, count, limit, options);
    }

    boolean isShared() {
        return kind == LeaseKind.READ_LOCK;
    }

    LeaseClaim.Terms terms() {
        return new LeaseClaim.Terms(permits, limit, (int) options.lease().toMillis(), options.isRenewed(), isShared());
    }

    LeaseLostException lostException(String advice) {
        return new LeaseLostException("the lease of " + this + " was lost; " + advice);
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " '" + name + "'";
    }
}

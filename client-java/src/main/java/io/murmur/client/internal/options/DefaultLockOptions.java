package io.murmur.client.internal.options;

import io.murmur.client.LockOptions;
import io.murmur.model.Units;
import io.murmur.protocol.lock.Permits;
import java.time.Duration;
import java.util.Objects;

/** Implements {@link LockOptions}. */
public record DefaultLockOptions(Duration lease, boolean isRenewed, LockOptions.LeaseListener listener)
        implements LockOptions {
    public static final DefaultLockOptions DEFAULTS =
            new DefaultLockOptions(Duration.ofSeconds(30), true, (name, holder) -> {});

    public DefaultLockOptions {
        Objects.requireNonNull(listener, "listener");
        if (Objects.requireNonNull(lease, "lease").compareTo(Permits.MIN_LEASE) < 0
                || lease.compareTo(Permits.MAX_LEASE) > 0) {
            throw new IllegalArgumentException("lease must be from 1 s to 1 day, not " + Units.duration(lease));
        }
    }

    /** Returns the implementation behind the interface. */
    public static DefaultLockOptions of(LockOptions options) {
        return (DefaultLockOptions) Objects.requireNonNull(options, "options");
    }

    @Override
    public LockOptions lease(Duration duration) {
        return new DefaultLockOptions(duration, isRenewed, listener);
    }

    @Override
    public LockOptions noRenewal() {
        return new DefaultLockOptions(lease, false, listener);
    }

    @Override
    public LockOptions onLeaseLost(LockOptions.LeaseListener other) {
        return new DefaultLockOptions(lease, isRenewed, other);
    }
}

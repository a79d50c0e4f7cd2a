package io.murmur.client;

import io.murmur.client.internal.options.DefaultLockOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The lease settings of a {@link FencedLock} or {@link LeasedSemaphore}.
 *
 * <p>Immutable and thread-safe: each setter returns a modified copy. Applications must not implement this interface.
 */
public interface LockOptions {
    /** Returns the default options: a lease of 30 s that is renewed automatically. */
    static LockOptions defaults() {
        return DefaultLockOptions.DEFAULTS;
    }

    /**
     * Sets how long a holder keeps its lock or permits without reaching the cluster, from 1 s to 1 day. The client
     * renews the lease after a third of this time.
     *
     * @throws IllegalArgumentException if the argument is out of range
     */
    LockOptions lease(Duration duration);

    /** Disables renewal, so that the lease also limits how long a running process can be the holder. */
    LockOptions noRenewal();

    /** Sets the listener that is called once for each lease that ends before it is released. */
    LockOptions onLeaseLost(LeaseListener listener);

    /** Receives lost leases. */
    @FunctionalInterface
    interface LeaseListener {
        /**
         * Reports that a lease has expired or its client was closed. A client calls its listeners one at a time, on a
         * thread that may block. Exceptions are logged.
         *
         * @param name the name of the lock or semaphore
         * @param holder the thread that acquired the lease, which may have finished its work by now; null for an
         *     {@link AsyncLock}
         */
        void leaseLost(String name, @Nullable Thread holder);
    }
}

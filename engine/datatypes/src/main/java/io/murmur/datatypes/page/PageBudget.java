package io.murmur.datatypes.page;

import io.murmur.model.Invariants;
import io.murmur.protocol.Failure;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total size of the pages that a node's commands hold. A command that does not fit fails, because commands
 * that wait for memory while they hold some could deadlock. Thread-safe.
 */
final class PageBudget {
    /** The bytes per command that are not counted, so that small commands never fail. */
    static final int FREE_BYTES = 128 << 10;

    static final Failure EXHAUSTED =
            new Failure.Overloaded("too many large commands on collections are running; retry, or use smaller ranges");

    private static final long CLOSED = -1;

    private final long maxBytes;
    private final AtomicLong total = new AtomicLong();

    PageBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    Reservation newReservation() {
        return new Reservation();
    }

    long reservedBytes() {
        return total.get();
    }

    /** The part of the budget that one command holds. */
    final class Reservation {
        private final AtomicLong reserved = new AtomicLong();

        /**
         * Grows the reservation to at least {@code bytes}, and returns false if that exceeds the budget. A command may
         * exceed the budget if no other command holds any of it.
         */
        boolean tryGrowTo(long bytes) {
            long before = reserved.get();
            if (before == CLOSED) {
                return false;
            }
            long after = bytes - FREE_BYTES;
            if (after <= before) {
                return true;
            }
            if (total.addAndGet(after - before) <= Math.max(maxBytes, after) && reserved.compareAndSet(before, after)) {
                return true;
            }
            total.addAndGet(before - after);
            return false;
        }

        /**
         * Releases the reservation. It cannot grow afterwards, so a fetch that completes late leaks no memory.
         * Idempotent.
         */
        void close() {
            long bytes = reserved.getAndSet(CLOSED);
            if (bytes > 0) {
                Invariants.checkNotNegative(total.addAndGet(-bytes), "reserved page bytes");
            }
        }
    }
}

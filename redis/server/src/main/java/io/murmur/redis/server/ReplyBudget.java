package io.murmur.redis.server;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the memory of the large replies that the clients of a node have not read yet. The limit applies before a reply
 * is added, so one reply of any size fits. Thread-safe.
 */
final class ReplyBudget {
    private final long maxBytes;
    private final LongAdder usedBytes = new LongAdder();

    /** Whether a reply has not fitted since the last one that did. */
    private volatile boolean hasRejected;

    ReplyBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    long maxBytes() {
        return maxBytes;
    }

    /** Returns whether another large reply may be added, and records the answer for {@link #isContended}. */
    boolean hasCapacity() {
        boolean fits = usedBytes.sum() <= maxBytes;
        hasRejected = !fits;
        return fits;
    }

    /** Returns whether the budget is exhausted and another reply has needed it. */
    boolean isContended() {
        return hasRejected && usedBytes.sum() > maxBytes;
    }

    /** The part of the budget that one connection uses. */
    final class Share {
        private long bytes;

        /** The part of {@link #bytes} that is reserved for a reply that is still being built. */
        private long reservedBytes;

        private boolean isClosed;

        /** Counts the bytes of a reply, or releases them if the number is negative. */
        synchronized void add(long change) {
            if (!isClosed) {
                bytes += change;
                usedBytes.add(change);
            }
        }

        /** Sets the size of the reservation, or releases it if the other connections exceed the limit. */
        synchronized boolean tryReserve(long size) {
            boolean fits = usedBytes.sum() - bytes <= maxBytes;
            if (!fits) {
                hasRejected = true;
            }
            setReservation(fits ? size : 0);
            return fits;
        }

        synchronized void releaseReservation() {
            setReservation(0);
        }

        private void setReservation(long size) {
            add(size - reservedBytes);
            reservedBytes = size;
        }

        /** Releases the share permanently, so that a command that is still running cannot leak it. */
        synchronized void close() {
            add(-bytes);
            isClosed = true;
        }
    }
}

package io.murmur.redis.server;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of the {@link CommandPipeline}s of all connections. Only whole units are counted, so a connection
 * that holds less than one unit never waits for others, and touches no shared state. One connection takes at most half
 * of the budget. It can exceed that only with large requests and replies, which have their own budgets. Thread-safe.
 */
final class PipelineBudget {

    private static final int UNIT_BYTES = 32 << 10;

    private final AtomicLong freeUnits;
    private final long maxShareBytes;

    PipelineBudget(long maxBytes) {
        freeUnits = new AtomicLong(maxBytes / UNIT_BYTES);
        maxShareBytes = maxBytes / 2;
    }

    private long unitsOf(long shareBytes) {
        return Math.min(shareBytes, maxShareBytes) / UNIT_BYTES;
    }

    /** The part of the budget that one connection uses. Confined to the connection's event loop. */
    final class Share {
        private long bytes;
        private boolean hasCapacity = true;
        private boolean isClosed;

        /** Returns whether the connection may start another command. Only {@link #add} changes the result. */
        boolean hasCapacity() {
            return hasCapacity;
        }

        /** Counts memory that the connection holds, or releases it if the number is negative. */
        void add(long change) {
            if (isClosed) {
                return;
            }
            long units = unitsOf(bytes + change) - unitsOf(bytes);
            bytes += change;
            if (units != 0) {
                freeUnits.addAndGet(-units);
            }
            hasCapacity = bytes < UNIT_BYTES || (bytes < maxShareBytes && freeUnits.get() > 0);
        }

        /** Releases the share permanently, so that a command that is still running cannot leak it. */
        void close() {
            add(-bytes);
            isClosed = true;
        }
    }
}

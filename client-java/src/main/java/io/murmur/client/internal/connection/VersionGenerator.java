package io.murmur.client.internal.connection;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.random.RandomGenerator;

/**
 * Generates the version of each write before it is first sent. Uses the cluster time, which nodes report periodically,
 * and never the local wall clock. Each version is higher than every version that this client has generated or observed.
 * Confined to the client's event loop.
 *
 * <p>The version of a plain write becomes the cell's version, and that of an atomic operation identifies the operation.
 * Both carry a random id of this client, so no two writes have the same version.
 */
final class VersionGenerator {

    /** Nodes start the logical counter at 0. Clients start at a random value in the upper half of its range. */
    private static final int FIRST_CLIENT_COUNTER = 1 << 15;

    private static final int COUNTER_BITS = 16;

    /** Bound of the random offset, 1/64 ms, that separates clients after they have observed the same version. */
    private static final int MAX_JITTER = 1 << 10;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final RandomGenerator random;
    private final NodeId self;
    private volatile long offsetMillis;
    private Sequence sequence;

    VersionGenerator(RandomGenerator random) {
        this.random = random;
        this.self = new NodeId(random.nextLong(), random.nextLong());
        this.sequence = new Sequence();
    }

    /** Returns the client id for a write that starts now. It is never 0. */
    long clientId() {
        return sequence.clientId;
    }

    /**
     * Synchronizes with the cluster time that a node has reported.
     *
     * @param maxAgeNanos how old the report may be; an estimate within that range is kept
     */
    void syncClock(long wallMillis, long nowNanos, long maxAgeNanos) {
        long lowest = wallMillis - nowNanos / NANOS_PER_MILLI;
        offsetMillis = Math.clamp(offsetMillis, lowest, lowest + maxAgeNanos / NANOS_PER_MILLI);
    }

    /** Returns the estimated cluster time, in milliseconds since the Unix epoch. Thread-safe. */
    long clusterMillis(long nowNanos) {
        return nowNanos / NANOS_PER_MILLI + offsetMillis;
    }

    /** Ensures that later versions are higher than the given one. */
    void observe(Version version) {
        sequence.observe(version.timestamp());
    }

    /** Starts again with a new client id, after nodes have rejected a timestamp as too far in the future. */
    void reset() {
        sequence = new Sequence();
    }

    /** Returns a globally unique id for an atomic operation. */
    Version nextOperationId(long nowNanos) {
        return new Version(sequence.next(nowNanos), self);
    }

    /** Returns the version for a plain write. */
    Version nextCellVersion(long nowNanos) {
        return new Version(sequence.next(nowNanos), NodeId.ofClient(sequence.clientId));
    }

    /** Returns a function that generates a timestamp above its argument, for a write with the current client id. */
    LongUnaryOperator restamper(LongSupplier nowNanos) {
        Sequence current = sequence;
        return timestamp -> {
            current.observe(timestamp);
            return current.next(nowNanos.getAsLong());
        };
    }

    /** The timestamps of one client id. They never decrease, because nodes use them to order the client's writes. */
    private final class Sequence {
        private final long clientId = random.nextLong() | 1;
        private long last;

        void observe(long timestamp) {
            if (timestamp > last) {
                last = timestamp + random.nextInt(MAX_JITTER);
            }
        }

        long next(long nowNanos) {
            long millis = clusterMillis(nowNanos);
            last = Math.max(
                    last + 1, millis << COUNTER_BITS | FIRST_CLIENT_COUNTER | random.nextInt(FIRST_CLIENT_COUNTER));
            return last;
        }
    }
}

package io.murmur.client;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.random.RandomGenerator;

/**
 * Source of the versions that writes have before they are first sent: by the cluster's time, which nodes tell now and then, and never by this
 * machine's wall clock. Each is greater than all that this client has chosen or been told. On the client's loop alone.
 *
 * <p>Those of plain writes become versions of cells, and are in the name of a node, since nodes can number few names. So two clients may choose the same,
 * which owners notice. Those of atomic operations are names alone, which nobody notices to be the same: they are in this client's own name.
 */
final class Stamps {

    /** Nodes count from 0, and clients from the middle, at a place of their own. */
    private static final int FIRST = 1 << 15;

    private static final int COUNTER_BITS = 16;

    /** How far clients that have been told the same version go on apart from each other; a 64th of a millisecond. */
    private static final int APART = 1 << 10;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final RandomGenerator random;
    private final NodeId self;
    private long aheadMillis;
    private long last;

    Stamps(RandomGenerator random) {
        this.random = random;
        this.self = new NodeId(random.nextLong(), random.nextLong());
    }

    /** A node has told its time just now. */
    void learn(long wallMillis, long nowNanos) {
        aheadMillis = wallMillis - nowNanos / NANOS_PER_MILLI;
    }

    /** Others have written this one. */
    void observe(Version version) {
        if (version.timestamp() > last) {
            last = version.timestamp() + random.nextInt(APART);
        }
    }

    /** Nodes have found the last too far ahead of their clocks. */
    void forget() {
        last = 0;
    }

    /** Returns the name of an atomic operation: no other client ever chooses the same. */
    Version name(long nowNanos) {
        return next(self, nowNanos);
    }

    /**
     * Returns the version of a plain write.
     *
     * @param node in whose name
     */
    Version next(NodeId node, long nowNanos) {
        long millis = nowNanos / NANOS_PER_MILLI + aheadMillis;
        last = Math.max(last + 1, millis << COUNTER_BITS | FIRST | random.nextInt(FIRST));
        return new Version(last, node);
    }
}

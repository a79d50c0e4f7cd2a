package io.murmur.client;

import io.murmur.model.Level;

/**
 * The number of a key's replicas that must respond before an operation succeeds. Use one of the constants, which are
 * named as in Cassandra, or {@link #owners an explicit count}. If the read and write counts add up to more than the
 * number of replicas ({@code R + W > N}), a read sees every write that was acknowledged before it started.
 */
public final class ConsistencyLevel {

    /** One durable copy on any node, even if it is only a hint. For writes only. */
    public static final ConsistencyLevel ANY = new ConsistencyLevel(Level.ANY);

    public static final ConsistencyLevel ONE = new ConsistencyLevel(Level.ONE);
    public static final ConsistencyLevel TWO = new ConsistencyLevel(Level.TWO);
    public static final ConsistencyLevel THREE = new ConsistencyLevel(Level.THREE);

    /** A majority of all replicas across all regions. */
    public static final ConsistencyLevel QUORUM = new ConsistencyLevel(Level.QUORUM);

    public static final ConsistencyLevel ALL = new ConsistencyLevel(Level.ALL);

    /** One replica in the coordinator's region. */
    public static final ConsistencyLevel LOCAL_ONE = new ConsistencyLevel(Level.LOCAL_ONE);

    /** A majority of the replicas in the coordinator's region. */
    public static final ConsistencyLevel LOCAL_QUORUM = new ConsistencyLevel(Level.LOCAL_QUORUM);

    /** A majority of the replicas in every region. */
    public static final ConsistencyLevel EACH_QUORUM = new ConsistencyLevel(Level.EACH_QUORUM);

    /** A majority of all replicas, linearizable with the atomic operations on the key. */
    public static final ConsistencyLevel SERIAL = new ConsistencyLevel(Level.SERIAL);

    private final Level level;

    ConsistencyLevel(Level level) {
        this.level = level;
    }

    Level wireLevel() {
        return level;
    }

    /** Returns a level that requires {@code count} replicas, from 1 to 255, in any region. */
    public static ConsistencyLevel owners(int count) {
        return new ConsistencyLevel(new Level.Count(count));
    }

    /**
     * Parses a level such as {@code quorum}, {@code LOCAL_QUORUM}, {@code local-quorum} or {@code 2}.
     *
     * @throws IllegalArgumentException if the level is unknown; the message lists the valid levels
     */
    public static ConsistencyLevel parse(String text) {
        return new ConsistencyLevel(Level.parse(text));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ConsistencyLevel that && level.equals(that.level);
    }

    @Override
    public int hashCode() {
        return level.hashCode();
    }

    @Override
    public String toString() {
        return level.toString();
    }
}

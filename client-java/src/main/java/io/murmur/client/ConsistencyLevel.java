package io.murmur.client;

import io.murmur.model.Level;

/**
 * Number of a key's owners that must answer before a call is done: one of the constants, named as in Cassandra, or {@link #owners a plain
 * number}. With as many owners for reads and writes together as are more than all, a read sees every write acknowledged before it began.
 */
public final class ConsistencyLevel {

    /** Writes only: one durable copy anywhere, be it a hint. */
    public static final ConsistencyLevel ANY = new ConsistencyLevel(Level.ANY);

    public static final ConsistencyLevel ONE = new ConsistencyLevel(Level.ONE);
    public static final ConsistencyLevel TWO = new ConsistencyLevel(Level.TWO);
    public static final ConsistencyLevel THREE = new ConsistencyLevel(Level.THREE);

    /** A majority of all owners in all regions. */
    public static final ConsistencyLevel QUORUM = new ConsistencyLevel(Level.QUORUM);

    public static final ConsistencyLevel ALL = new ConsistencyLevel(Level.ALL);

    /** One owner in the region of the node that is asked. */
    public static final ConsistencyLevel LOCAL_ONE = new ConsistencyLevel(Level.LOCAL_ONE);

    /** A majority of the owners in the region of the node that is asked. */
    public static final ConsistencyLevel LOCAL_QUORUM = new ConsistencyLevel(Level.LOCAL_QUORUM);

    /** A majority of the owners in every region. */
    public static final ConsistencyLevel EACH_QUORUM = new ConsistencyLevel(Level.EACH_QUORUM);

    /** A majority of all owners, in one order with all atomic operations on the key. */
    public static final ConsistencyLevel SERIAL = new ConsistencyLevel(Level.SERIAL);

    private final Level level;

    ConsistencyLevel(Level level) {
        this.level = level;
    }

    Level wireLevel() {
        return level;
    }

    /** Returns the level of so many owners, 1 to 255, wherever they are. */
    public static ConsistencyLevel owners(int count) {
        return new ConsistencyLevel(new Level.Count(count));
    }

    /**
     * Reads a level as people write it: {@code quorum}, {@code LOCAL_QUORUM}, {@code local-quorum}, {@code 2}.
     *
     * @throws IllegalArgumentException when there is no such level, with those there are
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

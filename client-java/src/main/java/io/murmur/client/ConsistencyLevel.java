package io.murmur.client;

import io.murmur.client.internal.options.DefaultConsistencyLevel;
import io.murmur.model.Consistency;

/**
 * The number of a key's replicas that must respond before an operation succeeds. Use one of the constants, which are
 * named as in Cassandra, or {@link #replicas an explicit count}. If the read and write counts add up to more than the
 * number of replicas ({@code R + W > N}), a read sees every write that was acknowledged before it started.
 *
 * <p>Immutable. Applications must not implement this interface.
 */
public interface ConsistencyLevel {

    /** One durable copy on any node, even if it is only a hint. For writes only. */
    ConsistencyLevel ANY = new DefaultConsistencyLevel(Consistency.ANY);

    /** One replica, in any region. */
    ConsistencyLevel ONE = new DefaultConsistencyLevel(Consistency.ONE);

    /** Two replicas, in any region. */
    ConsistencyLevel TWO = new DefaultConsistencyLevel(Consistency.TWO);

    /** Three replicas, in any region. */
    ConsistencyLevel THREE = new DefaultConsistencyLevel(Consistency.THREE);

    /** A majority of all replicas across all regions. */
    ConsistencyLevel QUORUM = new DefaultConsistencyLevel(Consistency.QUORUM);

    /** All replicas in all regions. */
    ConsistencyLevel ALL = new DefaultConsistencyLevel(Consistency.ALL);

    /** One replica in the coordinator's region. */
    ConsistencyLevel LOCAL_ONE = new DefaultConsistencyLevel(Consistency.LOCAL_ONE);

    /** A majority of the replicas in the coordinator's region. */
    ConsistencyLevel LOCAL_QUORUM = new DefaultConsistencyLevel(Consistency.LOCAL_QUORUM);

    /** A majority of the replicas in every region. */
    ConsistencyLevel EACH_QUORUM = new DefaultConsistencyLevel(Consistency.EACH_QUORUM);

    /** A majority of all replicas, linearizable with the atomic operations on the key. */
    ConsistencyLevel SERIAL = new DefaultConsistencyLevel(Consistency.SERIAL);

    /**
     * A majority of the replicas in the client's {@linkplain MurmurClient.Builder#region region}. Requests are
     * linearizable as long as only that region changes the key. Between regions, the last write wins.
     */
    ConsistencyLevel LOCAL_SERIAL = new DefaultConsistencyLevel(Consistency.LOCAL_SERIAL);

    /**
     * Returns a level that requires {@code count} replicas, from 1 to 255, in any region.
     *
     * @throws IllegalArgumentException if the argument is out of range
     */
    static ConsistencyLevel replicas(int count) {
        return new DefaultConsistencyLevel(new Consistency.Count(count));
    }

    /**
     * Parses a level such as {@code quorum}, {@code LOCAL_QUORUM}, {@code local-quorum} or {@code 2}.
     *
     * @throws IllegalArgumentException if the level is unknown; the message lists the valid levels
     */
    static ConsistencyLevel parse(String text) {
        return new DefaultConsistencyLevel(Consistency.parse(text));
    }
}

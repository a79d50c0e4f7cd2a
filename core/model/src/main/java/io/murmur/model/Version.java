package io.murmur.model;

/**
 * Version of a cell: when and by whom it was written: a hybrid logical clock reading (Kulkarni 2014), and the coordinator's id as the tie-break. A
 * total order over all versions of all nodes.
 *
 * @param timestamp 48 bits of wall-clock milliseconds and 16 bits of counter
 * @param node the coordinator that chose it
 */
public record Version(long timestamp, NodeId node) implements Comparable<Version> {

    static final int COUNTER_BITS = 16;

    /** The lowest version, which no write has. */
    public static final Version ZERO = new Version(0, new NodeId(0, 0));

    /** The greatest version of all that are older than a moment, in milliseconds since the Unix epoch, at least 1. */
    public static Version before(long wallMillis) {
        return new Version((wallMillis << COUNTER_BITS) - 1, NodeId.GREATEST);
    }

    /** Returns the version that is so many milliseconds later, and else the same. */
    public Version later(long millis) {
        return new Version(timestamp + (millis << COUNTER_BITS), node);
    }

    /** The wall-clock part, in milliseconds since the Unix epoch. */
    public long wallMillis() {
        return timestamp >>> COUNTER_BITS;
    }

    @Override
    public int compareTo(Version other) {
        int byTimestamp = Long.compareUnsigned(timestamp, other.timestamp);
        return byTimestamp != 0 ? byTimestamp : node.compareTo(other.node);
    }

    /** Returns whether no node has chosen it: it is a bound, as that of an eviction. */
    public boolean isOfNobody() {
        return node.equals(NodeId.GREATEST);
    }

    public boolean isAfter(Version other) {
        return compareTo(other) > 0;
    }

    @Override
    public String toString() {
        return wallMillis() + "." + (timestamp & 0xFFFF) + "@" + node.abbreviated();
    }
}

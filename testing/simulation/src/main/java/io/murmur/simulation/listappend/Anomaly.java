package io.murmur.simulation.listappend;

/**
 * Evidence that a history is not strictly serializable. The names that start with G are from A. Adya, "Weak
 * Consistency", 1999.
 *
 * @param explanation the transactions involved, and why no order explains their results
 */
public record Anomaly(Kind kind, String explanation) {

    /** The kinds of anomalies. A cycle may also contain real-time order and the order of lanes. */
    public enum Kind {
        /** A read contradicts the earlier operations of its own transaction, or sees the later ones. */
        INTERNAL,
        /** A list has an element that was never written to its key. */
        UNWRITTEN_ELEMENT,
        /** A write took effect twice. */
        DUPLICATE,
        /** Two writes directly follow the same version of a key, or one write follows two versions. */
        INCOMPATIBLE_ORDER,
        /** No read has an acknowledged element, although it cannot have been overwritten. */
        LOST_APPEND,
        /** A write took effect after an earlier write of its lane and packet had failed. */
        NOT_A_PREFIX,
        /** A read saw the write of an aborted transaction. */
        G1A,
        /** A read saw only some of a transaction's writes of one key. */
        G1B,
        /** A cycle in the order of writes, as when an overwritten value reappears. */
        G0,
        /** A cycle in which a transaction reads the write of another, and none misses a write. */
        G1C,
        /** A cycle in which one transaction misses a write, as in a stale or fractured read. */
        G_SINGLE,
        /** A cycle in which several transactions miss a write, as in write skew. */
        G2
    }

    @Override
    public String toString() {
        return kind + ": " + explanation;
    }
}

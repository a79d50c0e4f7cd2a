package io.murmur.peer;

import io.murmur.model.Version;
import io.murmur.protocol.schema.Wire.Fixed;

/** The part of a cell's version that replicas record for each recent write. */
public record CellId(@Fixed long timestamp, @Fixed int nodeHash) implements Comparable<CellId> {

    /** Returns the id of the cell with this version. */
    public static CellId of(Version version) {
        return new CellId(version.timestamp(), version.node().hashCode());
    }

    @Override
    public int compareTo(CellId other) {
        int order = Long.compareUnsigned(timestamp, other.timestamp);
        return order != 0 ? order : Integer.compare(nodeHash, other.nodeHash);
    }
}

package io.murmur.handoff;

import io.murmur.model.Key;
import io.murmur.model.Version;

/** A cell kept for a node: where it is on disk, and what must be known of it without reading it. */
final class Hint {

    /** About what a hint takes in memory, its key's bytes aside. */
    private static final int BYTES = 200;

    private final Key key;
    private final Version version;
    private final Segment segment;
    /** Of its record in the segment. */
    private final long position;

    private final int length;
    /** Of the ring, when the hint was made. */
    private final long epoch;
    /** Whether it came to this node from another's hints. */
    private final boolean isRedirected;

    /** Tells apart two cells of one version. */
    private final int cellHash;
    /** Whether it is known to survive a power cut; if it is not, no other is left out for its sake. */
    private final boolean isSure;
    /** How often it was refused for what it is. */
    private int refusals;

    Hint(HintFormat.Kept kept, Segment segment, long position, int length, boolean isSure, int cellHash) {
        this.key = kept.key();
        this.version = kept.cell().version();
        this.segment = segment;
        this.position = position;
        this.length = length;
        this.epoch = kept.epoch();
        this.isRedirected = kept.isRedirected();
        this.isSure = isSure;
        this.cellHash = cellHash;
    }

    Key key() {
        return key;
    }

    Version version() {
        return version;
    }

    Segment segment() {
        return segment;
    }

    long position() {
        return position;
    }

    int length() {
        return length;
    }

    long epoch() {
        return epoch;
    }

    boolean isRedirected() {
        return isRedirected;
    }

    boolean isSure() {
        return isSure;
    }

    /** Returns how a cell for the same key compares with this hint. A hint that may not be durable covers nothing. */
    HintQueue.Standing standingOf(Version otherVersion, int otherCellHash) {
        if (!isSure || otherVersion.isAfter(version)) {
            return HintQueue.Standing.NEWER;
        }
        return version.equals(otherVersion) && cellHash != otherCellHash
                ? HintQueue.Standing.AMBIGUOUS
                : HintQueue.Standing.COVERED;
    }

    /** Returns whether delivering this hint makes the other one, of the same key, unnecessary. */
    boolean covers(Hint other) {
        return version.isAfter(other.version) || (version.equals(other.version) && cellHash == other.cellHash);
    }

    int cellHash() {
        return cellHash;
    }

    /** Counts a rejection by the target, and returns the number of rejections so far. */
    int countRefusal() {
        return ++refusals;
    }

    int indexBytes() {
        return BYTES + key.bytes().length;
    }
}

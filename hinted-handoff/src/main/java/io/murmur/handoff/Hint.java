package io.murmur.handoff;

import io.murmur.model.Key;
import io.murmur.model.Version;

/** The in-memory index entry of a hint: its key, version and position on disk. */
final class Hint {

    /** Approximate heap size of an entry, excluding the key bytes. */
    private static final int OVERHEAD_BYTES = 200;

    private final Key key;
    private final Version version;
    private final HintSegment segment;
    /** Byte offset of the record in its segment. */
    private final long position;

    private final int length;
    /** The ring epoch when the hint was created. */
    private final long epoch;
    /** Whether the hint was originally stored for a different target. */
    private final boolean isRedirected;

    /** Distinguishes two cells with the same version. */
    private final int cellHash;
    /** Whether the hint is known to be fsynced. If not, it never supersedes another hint. */
    private final boolean isDurable;
    /** Number of times the target rejected this hint as invalid. */
    private int rejections;

    Hint(HintFormat.Payload payload, HintSegment segment, long position, int length, boolean isDurable, int cellHash) {
        this.key = payload.key();
        this.version = payload.cell().version();
        this.segment = segment;
        this.position = position;
        this.length = length;
        this.epoch = payload.epoch();
        this.isRedirected = payload.isRedirected();
        this.isDurable = isDurable;
        this.cellHash = cellHash;
    }

    Key key() {
        return key;
    }

    Version version() {
        return version;
    }

    HintSegment segment() {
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

    boolean isDurable() {
        return isDurable;
    }

    /**
     * Returns whether a cell for the same key is newer than this hint, is made redundant by it, or conflicts with it.
     * If this hint may not be durable, every cell counts as newer.
     */
    HintQueue.Comparison compare(Version otherVersion, int otherCellHash) {
        if (!isDurable || otherVersion.isAfter(version)) {
            return HintQueue.Comparison.NEWER;
        }
        return version.equals(otherVersion) && cellHash != otherCellHash
                ? HintQueue.Comparison.AMBIGUOUS
                : HintQueue.Comparison.COVERED;
    }

    /** Returns whether delivering this hint makes the other one, of the same key, unnecessary. */
    boolean covers(Hint other) {
        return version.isAfter(other.version) || (version.equals(other.version) && cellHash == other.cellHash);
    }

    int cellHash() {
        return cellHash;
    }

    /** Counts a rejection by the target, and returns the number of rejections so far. */
    int countRejection() {
        return ++rejections;
    }

    int indexBytes() {
        return OVERHEAD_BYTES + key.bytes().length;
    }
}

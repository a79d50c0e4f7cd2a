package io.murmur.quorum.read;

import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Digest;
import io.murmur.peer.PeerReply.SettledState;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares the cells and digests that replicas return for one read with the newest of these cells. Sets of replicas are
 * bit masks of indexes in the plan.
 */
final class ReadResponses {

    private @Nullable Cell newest;

    /**
     * The digests that have arrived before any cell, or may be newer than the newest cell, by replica index. Usually
     * empty.
     */
    private Map<Integer, Digest> undecided = Map.of();

    private int cellsKnown;
    private int absent;
    private int settled;
    private int unsettled;
    private int equal;
    private int older;
    private boolean hasConflict;

    void addCell(int index, @Nullable Cell cell, SettledState state) {
        int replica = record(index, cell == null, state);
        cellsKnown |= replica;
        int order = cell == null || newest == null
                ? Boolean.compare(cell != null, newest != null)
                : Cell.compare(cell, newest);
        hasConflict |= order != 0 && cell != null && newest != null && Conflicts.exists(cell, newest);
        if (order > 0) {
            newest = cell;
            older |= equal;
            equal = 0;
        }
        equal |= order >= 0 ? replica : 0;
        older |= order < 0 ? replica : 0;
        if (!undecided.isEmpty()) {
            undecided.entrySet().removeIf(it -> it.getKey() == index || tryCompare(1 << it.getKey(), it.getValue()));
        }
    }

    void addDigest(int index, @Nullable Digest digest, SettledState state) {
        if (!tryCompare(record(index, digest == null, state), digest)) {
            undecided = undecided.isEmpty() ? new TreeMap<>() : undecided;
            undecided.put(index, digest);
        }
    }

    /** Records that a replica holds the newest cell received so far. */
    void addEqual(int index, SettledState state) {
        int replica = record(index, newest == null, state);
        equal |= replica;
    }

    /** Records a replica's reply, replacing its previous one, and returns the replica as a bit mask. */
    private int record(int index, boolean isAbsent, SettledState state) {
        int replica = 1 << index;
        absent = (absent & ~replica) | (isAbsent ? replica : 0);
        settled = (settled & ~replica) | (state == SettledState.SETTLED ? replica : 0);
        unsettled = (unsettled & ~replica) | (state == SettledState.UNSETTLED ? replica : 0);
        equal &= ~replica;
        older &= ~replica;
        return replica;
    }

    private boolean tryCompare(int replica, @Nullable Digest digest) {
        equal |= Digest.matches(digest, newest) ? replica : 0;
        older |= isOlder(digest, newest) ? replica : 0;
        return ((equal | older) & replica) != 0;
    }

    boolean hasReplied(int index) {
        return ((equal | older) & (1 << index)) != 0 || undecided.containsKey(index);
    }

    /** Returns the replicas that have sent their cell. */
    int cellsKnown() {
        return cellsKnown;
    }

    /** Returns the replicas that have no cell. */
    int absent() {
        return absent;
    }

    /** Returns the replicas whose cell every later atomic operation will see. */
    int settled() {
        return settled;
    }

    /** Returns the replicas whose cell an atomic operation in flight may miss. */
    int unsettled() {
        return unsettled;
    }

    /** Returns the newest cell received, or null. */
    @Nullable
    Cell newest() {
        return newest;
    }

    /** Returns whether two replicas have sent {@linkplain Conflicts conflicting} cells, so that one of them is damaged. */
    boolean hasConflict() {
        return hasConflict;
    }

    int equal() {
        return equal;
    }

    int older() {
        return older;
    }

    /** Returns whether a digest alone proves that its cell is older than {@code cell}. */
    static boolean isOlder(@Nullable Digest digest, @Nullable Cell cell) {
        return cell != null && (digest == null || cell.version().isAfter(digest.version()));
    }
}

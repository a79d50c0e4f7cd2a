package io.murmur.quorum.read;

import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Collects the cells and digests that replicas return for one read. Sets of replicas are bit masks of indexes in the
 * plan.
 */
final class ReadResponses {

    private final int size;
    private final @Nullable Digest[] digests;
    private final @Nullable Cell[] cells;
    private int digestsKnown;
    private int cellsKnown;
    private int settled;
    private int unsettled;
    private int equal;
    private int older;

    /** Creates an empty collector for the replies of {@code size} replicas. */
    ReadResponses(int size) {
        this.size = size;
        this.digests = new Digest[size];
        this.cells = new Cell[size];
    }

    void add(int index, PeerReply.ReadReply reply) {
        cellsKnown |= 1 << index;
        cells[index] = reply.cell();
        recordSettledState(index, reply.settledState());
    }

    void add(int index, PeerReply.DigestReply reply) {
        digestsKnown |= 1 << index;
        digests[index] = reply.digest();
        recordSettledState(index, reply.settledState());
    }

    private void recordSettledState(int index, PeerReply.SettledState state) {
        int bit = 1 << index;
        settled &= ~bit;
        unsettled &= ~bit;
        switch (state) {
            case SETTLED -> settled |= bit;
            case UNSETTLED -> unsettled |= bit;
            case FORGOTTEN -> {}
        }
    }

    boolean hasNotReplied(int index) {
        return (all() & (1 << index)) == 0;
    }

    boolean isCellKnown(int index) {
        return (cellsKnown & (1 << index)) != 0;
    }

    boolean isAnyCellKnown() {
        return cellsKnown != 0;
    }

    /** Returns the replicas that have replied. */
    int all() {
        return cellsKnown | digestsKnown;
    }

    /** Returns the replicas that have sent their cell, or their digest if no cell was requested. */
    int complete(int cellRequested) {
        return cellsKnown | (digestsKnown & ~cellRequested);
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
        Cell newest = null;
        for (Cell cell : cells) {
            newest = Cell.merge(newest, cell);
        }
        return newest;
    }

    /** Compares all replies with {@code cell}, which may be null, and updates {@link #equal} and {@link #older}. */
    void compareWith(@Nullable Cell cell) {
        Digest digest = cell == null ? null : Digest.of(cell);
        equal = 0;
        older = 0;
        for (int index = 0; index < size; index++) {
            int bit = 1 << index;
            boolean isCell = isCellKnown(index);
            if (hasNotReplied(index)) {
                continue;
            }
            if (isCell ? isSame(cells[index], cell) : Objects.equals(digests[index], digest)) {
                equal |= bit;
            } else if (isCell || isOlder(digests[index], cell)) {
                older |= bit;
            }
        }
    }

    int equal() {
        return equal;
    }

    int older() {
        return older;
    }

    private static boolean isSame(@Nullable Cell one, @Nullable Cell other) {
        if (one == null || other == null) {
            return one == null && other == null;
        }
        return Cell.compare(one, other) == 0;
    }

    /** Returns whether a digest alone proves that its cell is older than {@code cell}. */
    static boolean isOlder(@Nullable Digest digest, @Nullable Cell cell) {
        return cell != null && (digest == null || cell.version().isAfter(digest.version()));
    }
}

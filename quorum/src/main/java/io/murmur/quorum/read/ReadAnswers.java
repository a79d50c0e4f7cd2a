package io.murmur.quorum.read;

import io.murmur.cluster.message.PeerReply;
import io.murmur.model.Cell;
import io.murmur.model.Digest;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Copies of a key as its owners have told of them to one read: cells, or only their digests. Sets of owners are bits by their place. */
final class ReadAnswers {

    private final int size;
    private final @Nullable Digest[] digests;
    private final @Nullable Cell[] cells;
    private int digestsKnown;
    private int cellsKnown;
    private int settled;
    private int unsettled;
    private int equal;
    private int older;

    /** @param size how many owners there are */
    ReadAnswers(int size) {
        this.size = size;
        this.digests = new Digest[size];
        this.cells = new Cell[size];
    }

    void add(int place, PeerReply.ReadReply answer) {
        cellsKnown |= 1 << place;
        cells[place] = answer.cell();
        note(place, answer.standing());
    }

    void add(int place, PeerReply.DigestReply answer) {
        digestsKnown |= 1 << place;
        digests[place] = answer.digest();
        note(place, answer.standing());
    }

    private void note(int place, PeerReply.Standing standing) {
        int bit = 1 << place;
        settled &= ~bit;
        unsettled &= ~bit;
        switch (standing) {
            case SETTLED -> settled |= bit;
            case UNSETTLED -> unsettled |= bit;
            case FORGOTTEN -> {}
        }
    }

    boolean isSilent(int place) {
        return (all() & (1 << place)) == 0;
    }

    boolean isCellKnown(int place) {
        return (cellsKnown & (1 << place)) != 0;
    }

    boolean isAnyCellKnown() {
        return cellsKnown != 0;
    }

    /** Returns the owners that have answered. */
    int all() {
        return cellsKnown | digestsKnown;
    }

    /** Returns the owners that have said all they were asked. */
    int complete(int askedForCell) {
        return cellsKnown | (digestsKnown & ~askedForCell);
    }

    /** Returns the owners whose copy no atomic operation can miss. */
    int settled() {
        return settled;
    }

    /** Returns the owners whose copy an atomic operation under way may miss. */
    int unsettled() {
        return unsettled;
    }

    /** Returns the greatest cell that is known; null when there is none. */
    @Nullable
    Cell greatest() {
        Cell greatest = null;
        for (Cell cell : cells) {
            greatest = Cell.merge(greatest, cell);
        }
        return greatest;
    }

    /** Finds out who holds just this cell, or that there is none, and who something lesser: {@link #equal} and {@link #older}. */
    void compareWith(@Nullable Cell cell) {
        Digest digest = cell == null ? null : Digest.of(cell);
        equal = 0;
        older = 0;
        for (int place = 0; place < size; place++) {
            int bit = 1 << place;
            boolean isCell = isCellKnown(place);
            if (isSilent(place)) {
                continue;
            }
            if (isCell ? isSame(cells[place], cell) : Objects.equals(digests[place], digest)) {
                equal |= bit;
            } else if (isCell || isOlder(digests[place], cell)) {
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

    /** Returns whether the cell behind a digest is known to be lesser without having been read. */
    static boolean isOlder(@Nullable Digest digest, @Nullable Cell cell) {
        return cell != null && (digest == null || cell.version().isAfter(digest.version()));
    }
}

package io.murmur.datatypes.tree;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The buffered changes to a stored subtree, as a piece table: the current content is a sequence of new elements and
 * slices of the stored ones. Changes are by rank, so they need no page, and any number of pops leaves one slice.
 */
final class Patch {

    sealed interface Piece permits Element, Slice {

        /** Returns the number of elements. */
        long count();

        /** Returns the approximate encoded size. */
        int bytes();
    }

    /** Consecutive stored elements. */
    private record Slice(long from, long count) implements Piece {

        private static final int TYPICAL_BYTES = 5;

        long to() {
            return from + count;
        }

        @Override
        public int bytes() {
            return TYPICAL_BYTES;
        }
    }

    private final long storedCount;
    private final List<Piece> pieces;
    private long bytes;

    private Patch(long storedCount, List<Piece> pieces) {
        this.storedCount = storedCount;
        this.pieces = pieces;
        this.bytes = bytesOf(pieces);
    }

    /** Creates a patch without changes. */
    Patch(long storedCount) {
        this(storedCount, new ArrayList<>(1));
        add(0, new Slice(0, storedCount));
    }

    static Patch read(PageReader in, long storedCount) {
        return new Patch(storedCount, in.readList(Patch::readPiece));
    }

    private static Piece readPiece(PageReader in) {
        long count = in.readNumber();
        return count == 0 ? new Element(in) : new Slice(in.readNumber(), count);
    }

    void write(PageWriter out, PageTable pages) {
        out.writeList(pieces, piece -> {
            if (piece instanceof Slice slice) {
                out.writeNumber(slice.count());
                out.writeNumber(slice.from());
            } else {
                out.writeNumber(0);
                ((Element) piece).write(out, pages);
            }
        });
    }

    boolean isEmpty() {
        return pieces.size() == 1 && pieces.getFirst() instanceof Slice slice && slice.count() == storedCount;
    }

    /** Returns the number of elements before the changes. */
    long storedCount() {
        return storedCount;
    }

    /** Returns the number of elements after the changes. */
    long count() {
        long count = 0;
        for (Piece piece : pieces) {
            count += piece.count();
        }
        return count;
    }

    /** Returns the share of the stored elements that were removed, from 0 to 1. */
    double removedShare() {
        long removed = storedCount;
        for (Piece piece : pieces) {
            removed -= piece instanceof Slice ? piece.count() : 0;
        }
        return (double) removed / storedCount;
    }

    /** Returns the approximate encoded size. */
    long bytes() {
        return isEmpty() ? 0 : bytes;
    }

    private static long bytesOf(List<Piece> pieces) {
        long sum = 0;
        for (Piece piece : pieces) {
            sum += piece.bytes();
        }
        return sum;
    }

    private void add(int index, Piece piece) {
        pieces.add(index, piece);
        bytes += piece.bytes();
    }

    /**
     * Converts the {@linkplain PagedTree#rank rank} of a key among the stored elements to its rank after the changes.
     */
    long rank(byte[] key, long storedRank) {
        long lowerBound = storedRank >= 0 ? storedRank : -storedRank - 1;
        long rank = 0;
        for (Piece piece : pieces) {
            if (piece instanceof Element element) {
                int order = Arrays.compareUnsigned(element.key(), key);
                if (order >= 0) {
                    return order == 0 ? rank : -rank - 1;
                }
            } else if (piece instanceof Slice slice && lowerBound < slice.to()) {
                rank += Math.max(0, lowerBound - slice.from());
                return storedRank >= slice.from() ? rank : -rank - 1;
            }
            rank += piece.count();
        }
        return -rank - 1;
    }

    void insert(long rank, Element element) {
        add(splitAt(rank), element);
    }

    void remove(long from, long to) {
        int index = splitAt(from);
        List<Piece> removed = pieces.subList(index, splitAt(to));
        bytes -= bytesOf(removed);
        removed.clear();
        if (index > 0
                && index < pieces.size()
                && pieces.get(index - 1) instanceof Slice left
                && pieces.get(index) instanceof Slice right
                && left.to() == right.from()) {
            pieces.set(index - 1, new Slice(left.from(), left.count() + right.count()));
            bytes -= pieces.remove(index).bytes();
        }
    }

    /** Returns the index of the piece that starts at a rank, splitting a slice if necessary. */
    private int splitAt(long rank) {
        int index = 0;
        for (long rest = rank; rest > 0; index++) {
            if (pieces.get(index) instanceof Slice slice && slice.count() > rest) {
                pieces.set(index, new Slice(slice.from(), rest));
                add(index + 1, new Slice(slice.from() + rest, slice.count() - rest));
            }
            rest -= pieces.get(index).count();
        }
        return index;
    }

    /** Applies the changes to the stored node. Removals come first, so that the keys are in order at each insertion. */
    void applyTo(TreeNode node) {
        long end = storedCount;
        for (Piece piece : pieces.reversed()) {
            if (piece instanceof Slice slice) {
                node.remove(slice.to(), end);
                end = slice.from();
            }
        }
        node.remove(0, end);
        long rank = 0;
        for (Piece piece : pieces) {
            if (piece instanceof Element element) {
                node.insert(rank, element);
            }
            rank += piece.count();
        }
    }
}

package io.murmur.datatypes.tree;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The buffered changes to a stored subtree, as a piece table: the current content is a sequence of new elements and
 * slices of the stored ones. Changes are by rank, so they need no page, and any number of pops leaves one slice.
 *
 * <p>A command uses only a few of the patches in a branch, so each stays encoded until it is needed.
 */
final class Patch {

    sealed interface Piece permits Element, Slice {

        /** Returns the number of elements. */
        long count();

        /** Returns the approximate encoded size. */
        int bytes();
    }

    /** A range of the stored subtree's elements that remains after the changes. */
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
    private long count;
    private long bytes;

    /** The decoded pieces, or null until they are needed. */
    private @Nullable List<Piece> pieces;

    /** The encoded pieces. Null once they have been decoded, and in a new patch. */
    private @Nullable Encoded encoded;

    private record Encoded(CollectionId collection, ByteRange bytes, boolean mayHaveReferences) {}

    /** Creates a patch without changes. */
    Patch(long storedCount) {
        this.storedCount = storedCount;
        this.count = storedCount;
        this.bytes = Slice.TYPICAL_BYTES;
    }

    /** Reads the output of {@link #write}, without decoding the pieces. */
    Patch(PageReader in, long storedCount) {
        this.storedCount = storedCount;
        int start = in.position();
        int earlierReferences = in.references().size();
        for (long left = in.readNumber(); left > 0; left--) {
            long sliceCount = in.readNumber();
            if (sliceCount == 0) {
                count++;
                bytes += Element.skip(in);
            } else {
                in.readNumber();
                count += sliceCount;
                bytes += Slice.TYPICAL_BYTES;
            }
        }
        encoded = new Encoded(
                in.collection(), in.rangeFrom(start), in.references().size() > earlierReferences);
    }

    /** Wraps the output of {@link #write} without reading it, given the number of elements after the changes. */
    Patch(CollectionId collection, ByteRange encoding, long storedCount, long count) {
        this.storedCount = storedCount;
        this.count = count;
        this.bytes = encoding.length();
        this.encoded = new Encoded(collection, encoding, true);
    }

    private List<Piece> pieces() {
        if (pieces == null) {
            pieces = encoded == null
                    ? new ArrayList<>(List.of(new Slice(0, storedCount)))
                    : new PageReader(encoded.collection(), encoded.bytes())
                            .readAll(in -> in.readList(Patch::readPiece));
            encoded = null;
        }
        return pieces;
    }

    private static Piece readPiece(PageReader in) {
        long count = in.readNumber();
        return count == 0 ? new Element(in) : new Slice(in.readNumber(), count);
    }

    void write(PageWriter out, PageTable pages) {
        if (encoded != null && !encoded.mayHaveReferences()) {
            out.writeEncoded(encoded.bytes());
            return;
        }
        out.writeList(pieces(), piece -> {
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
        if (pieces == null) {
            return encoded == null;
        }
        return pieces.size() == 1 && pieces.getFirst() instanceof Slice slice && slice.count() == storedCount;
    }

    /** Returns the number of elements before the changes. */
    long storedCount() {
        return storedCount;
    }

    /** Returns the number of elements after the changes. */
    long count() {
        return count;
    }

    /** Returns the share of the stored elements that were removed, from 0 to 1. */
    double removedShare() {
        long removed = storedCount;
        for (Piece piece : pieces()) {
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
        pieces().add(index, piece);
        bytes += piece.bytes();
    }

    /**
     * Converts the {@linkplain PagedTree#rank rank} of a key among the stored elements to its rank after the changes.
     */
    long rank(byte[] key, long storedRank) {
        long lowerBound = storedRank >= 0 ? storedRank : -storedRank - 1;
        List<Piece> all = pieces();
        int index = countBefore(key, lowerBound);
        long rank = 0;
        for (int i = 0; i < index; i++) {
            rank += all.get(i).count();
        }
        Piece next = index < all.size() ? all.get(index) : null;
        if (next instanceof Slice slice) {
            rank += Math.max(0, lowerBound - slice.from());
            return storedRank >= slice.from() ? rank : -rank - 1;
        }
        return next instanceof Element element && element.compareKey(key) == 0 ? rank : -rank - 1;
    }

    /** Returns the number of pieces that precede a key, given the number of stored elements that precede it. */
    private int countBefore(byte[] key, long storedBefore) {
        List<Piece> all = pieces();
        return BinarySearch.lowerBound(
                0,
                all.size(),
                at -> all.get(at) instanceof Slice slice
                        ? slice.to() <= storedBefore
                        : ((Element) all.get(at)).compareKey(key) < 0);
    }

    /**
     * Returns the element at a rank. If it is not a new element, {@code stored} looks it up by its rank before the
     * changes.
     */
    Element get(long rank, LongFunction<Element> stored) {
        long rest = rank;
        for (Piece piece : pieces()) {
            if (rest < piece.count()) {
                return piece instanceof Slice slice ? stored.apply(slice.from() + rest) : (Element) piece;
            }
            rest -= piece.count();
        }
        throw new IndexOutOfBoundsException(rank);
    }

    /** Implements {@link TreeNode#addRuns} for the page that this patch changes. */
    void addRuns(long firstRank, PageName page, int height, List<TreeDifference.Run> runs) {
        long rank = firstRank;
        for (Piece piece : pieces()) {
            runs.add(
                    piece instanceof Slice slice
                            ? new TreeDifference.PageSlice(rank, slice.count(), page, height, slice.from())
                            : new TreeDifference.Single(rank, (Element) piece));
            rank += piece.count();
        }
    }

    void insert(long rank, Element element) {
        count++;
        add(splitAt(rank), element);
    }

    void remove(long from, long to) {
        count -= to - from;
        List<Piece> all = pieces();
        int index = splitAt(from);
        List<Piece> removed = all.subList(index, splitAt(to));
        bytes -= bytesOf(removed);
        removed.clear();
        if (index > 0
                && index < all.size()
                && all.get(index - 1) instanceof Slice left
                && all.get(index) instanceof Slice right
                && left.to() == right.from()) {
            all.set(index - 1, new Slice(left.from(), left.count() + right.count()));
            bytes -= all.remove(index).bytes();
        }
    }

    /** Returns the index of the piece that starts at a rank, splitting a slice if necessary. */
    private int splitAt(long rank) {
        List<Piece> all = pieces();
        int index = 0;
        for (long rest = rank; rest > 0; index++) {
            if (all.get(index) instanceof Slice slice && slice.count() > rest) {
                all.set(index, new Slice(slice.from(), rest));
                add(index + 1, new Slice(slice.from() + rest, slice.count() - rest));
            }
            rest -= all.get(index).count();
        }
        return index;
    }

    /** Applies the changes to the stored node. Removals come first, so that the keys are in order at each insertion. */
    void applyTo(TreeNode node) {
        long end = storedCount;
        for (Piece piece : pieces().reversed()) {
            if (piece instanceof Slice slice) {
                node.remove(slice.to(), end);
                end = slice.from();
            }
        }
        node.remove(0, end);
        long rank = 0;
        for (Piece piece : pieces()) {
            if (piece instanceof Element element) {
                node.insert(rank, element);
            }
            rank += piece.count();
        }
    }
}

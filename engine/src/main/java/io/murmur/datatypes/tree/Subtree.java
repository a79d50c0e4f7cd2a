package io.murmur.datatypes.tree;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A child of a {@link Branch}. It is either <em>stored</em>, as a page and a {@link Patch} that the parent keeps, or
 * <em>dirty</em>, as a node in memory. Opening a stored subtree applies the patch to a decoded copy of the page.
 * Making that copy dirty moves the buffered changes one level down. The first few lookups leave the subtree closed:
 * they search the page as it is stored, and then take the patch into account.
 */
final class Subtree {

    private static final int HAS_SEPARATOR = 1;
    private static final int IS_STORED = 2;
    private static final int HAS_PATCH = 4;
    private static final int FLAG_BITS = 3;

    /** The share of removed elements above which a subtree is rewritten to release their pages. */
    private static final double MAX_REMOVED_SHARE = 0.25;

    /** The number of lookups in a closed subtree that cost about as much as opening it. */
    private static final int MAX_CLOSED_LOOKUPS = 32;

    /** A page, its size in bytes with all descendants, and the changes since it was written. */
    private record Stored(PageName page, long totalBytes, Patch patch) {}

    private final int height;
    private byte[] separator;
    private long count;

    /** The page and its patch, or null if the subtree is dirty. */
    private @Nullable Stored stored;

    /** The current content, or null if the subtree has not been opened. */
    private @Nullable TreeNode node;

    /** Searches the page of a closed subtree. Null before the first lookup. */
    private @Nullable StoredNode storedNode;

    private int closedLookups;
    private boolean isBalanced;

    /** Creates a dirty subtree. */
    Subtree(byte[] separator, TreeNode node) {
        this.separator = separator;
        this.node = node;
        this.height = node.height();
        this.count = node.count();
    }

    private Subtree(byte[] separator, int height, Stored stored) {
        this.separator = separator;
        this.stored = stored;
        this.height = height;
        this.count = stored.patch().count();
        this.isBalanced = true;
    }

    static Subtree empty(byte[] separator, int height) {
        return new Subtree(
                separator, height == 0 ? new Leaf(new ArrayList<>()) : new Branch(height, new ArrayList<>()));
    }

    static Subtree parentOf(List<Subtree> children) {
        Subtree first = children.getFirst();
        return new Subtree(first.separator, new Branch(first.height + 1, new ArrayList<>(children)));
    }

    static Subtree read(PageReader in) {
        return read(in, storedCount -> new Patch(in, storedCount));
    }

    /** Like {@link #read(PageReader)}, but faster if the subtree's count and the end of its encoding are known. */
    static Subtree read(PageReader in, long count, int end) {
        return read(
                in,
                storedCount ->
                        new Patch(in.collection(), new ByteRange(in.array(), in.position(), end), storedCount, count));
    }

    private static Subtree read(PageReader in, LongFunction<Patch> readPatch) {
        int flags = (int) in.readNumber();
        byte[] separator = (flags & HAS_SEPARATOR) != 0 ? in.readBytes() : Element.EMPTY;
        if ((flags & IS_STORED) == 0) {
            return new Subtree(separator, new Leaf(in.readList(Element::new)));
        }
        PageName name = in.readReference();
        long totalBytes = in.readNumber();
        long storedCount = in.readNumber();
        Patch patch = (flags & HAS_PATCH) != 0 ? readPatch.apply(storedCount) : new Patch(storedCount);
        return new Subtree(separator, flags >>> FLAG_BITS, new Stored(name, totalBytes, patch));
    }

    /** Reads the start of the output of {@link #write}, and compares its separator with {@code key}. */
    static int compareSeparator(PageReader in, byte[] key) {
        return (in.readNumber() & HAS_SEPARATOR) != 0 ? in.compareBytes(key) : -key.length;
    }

    /** Writes the reference and patch of a stored subtree, or the elements of a dirty leaf. */
    void write(PageWriter out, PageTable pages) {
        boolean hasPatch = stored != null && !stored.patch().isEmpty();
        out.writeNumber((height << FLAG_BITS)
                | (separator.length > 0 ? HAS_SEPARATOR : 0)
                | (stored != null ? IS_STORED : 0)
                | (hasPatch ? HAS_PATCH : 0));
        if (separator.length > 0) {
            out.writeBytes(separator);
        }
        if (stored == null) {
            ((Leaf) open(pages)).writeElements(out, pages);
            return;
        }
        out.writeReference(stored.page(), stored.totalBytes());
        out.writeNumber(stored.totalBytes());
        out.writeNumber(stored.patch().storedCount());
        if (hasPatch) {
            stored.patch().write(out, pages);
        }
    }

    /** Turns a dirty subtree into new pages. */
    void store(PageTable pages) {
        if (stored == null) {
            PageWriter out = new PageWriter();
            open(pages).write(out, pages);
            PageName name = pages.add(out.toByteArray(), !out.references().isEmpty());
            stored = new Stored(name, out.totalBytes(), new Patch(count));
            node = null;
        }
    }

    /** Returns the current content, or throws {@link MissingPages}. */
    TreeNode open(PageTable pages) {
        if (node == null) {
            Stored source = Objects.requireNonNull(stored);
            TreeNode decoded = (storedNode == null ? pages.get(source.page()) : storedNode.page()).node();
            if (decoded.height() != height || decoded.count() != source.patch().storedCount()) {
                throw new DamagedCollectionException(source.page() + " does not match its parent");
            }
            storedNode = null;
            source.patch().applyTo(decoded);
            node = decoded;
        }
        return node;
    }

    private StoredNode storedNode(Stored source, PageTable pages) {
        if (storedNode == null) {
            storedNode = new StoredNode(
                    pages.get(source.page()), height, source.patch().storedCount());
        }
        return storedNode;
    }

    /** Implements {@link PagedTree#rank}. */
    long rank(byte[] key, PageTable pages) {
        countLeaf(pages);
        Stored source = storedForLookup();
        if (source == null) {
            return open(pages).rank(key, pages);
        }
        return source.patch().rank(key, storedNode(source, pages).rank(key, pages));
    }

    Element get(long rank, PageTable pages) {
        Stored source = storedForLookup();
        if (source == null) {
            return open(pages).get(rank, pages);
        }
        return source.patch().get(rank, storedRank -> storedNode(source, pages).get(storedRank, pages));
    }

    /**
     * Counts a lookup. Returns the stored form if the lookup should search the encoded page, or null if it should
     * {@link #open} the subtree.
     */
    private @Nullable Stored storedForLookup() {
        return node == null && closedLookups++ < MAX_CLOSED_LOOKUPS ? stored : null;
    }

    /** Opens the subtree, or else adds its page to {@code missing} and returns false. */
    boolean tryOpen(PageTable pages, Set<PageName> missing) {
        countLeaf(pages);
        try {
            open(pages);
            return true;
        } catch (MissingPages e) {
            missing.addAll(e.names());
            return false;
        }
    }

    /** Counts a stored leaf against the read limit. Only a leaf with one element can exceed the page size. */
    private void countLeaf(PageTable pages) {
        if (height == 0 && stored != null) {
            long maxBytes = stored.patch().storedCount() > 1 ? pages.shape().pageBytes() : Long.MAX_VALUE;
            pages.count(stored.page(), Math.min(stored.totalBytes(), maxBytes));
        }
    }

    /** Implements {@link TreeNode#addRuns}. */
    void addRuns(long firstRank, List<TreeDifference.Run> runs) {
        if (stored == null) {
            Objects.requireNonNull(node).addRuns(firstRank, runs);
        } else {
            stored.patch().addRuns(firstRank, stored.page(), height, runs);
        }
    }

    /** Detaches the subtree from its page, and returns its content. */
    TreeNode makeDirty(PageTable pages) {
        TreeNode content = open(pages);
        stored = null;
        isBalanced = false;
        return content;
    }

    /** Returns the content of a dirty subtree, or null for a stored one. */
    @Nullable
    TreeNode dirtyNode() {
        return stored == null ? node : null;
    }

    void insert(long rank, Element element) {
        if (stored != null) {
            stored.patch().insert(rank, element);
        }
        if (node != null) {
            node.insert(rank, element);
        }
        count++;
        isBalanced = false;
    }

    void remove(long from, long to) {
        if (stored != null) {
            stored.patch().remove(from, to);
        }
        if (node != null) {
            node.remove(from, to);
        }
        count -= to - from;
        isBalanced = false;
    }

    /** Appends the content of the next sibling. */
    void merge(Subtree next, PageTable pages) {
        makeDirty(pages).merge(next.open(pages), next.separator);
        count += next.count;
    }

    /** Returns whether the patch removes enough stored data to justify rewriting the subtree. */
    boolean hasExcessGarbage(TreeShape shape) {
        if (stored == null) {
            return false;
        }
        double share = stored.patch().removedShare();
        return share > MAX_REMOVED_SHARE && share * stored.totalBytes() > MAX_REMOVED_SHARE * shape.pageBytes();
    }

    long patchBytes() {
        return stored == null ? 0 : stored.patch().bytes();
    }

    /** Returns a key that is above all keys of the preceding siblings, and not above any key of this subtree. */
    byte[] separator() {
        return separator;
    }

    void setSeparator(byte[] separator) {
        this.separator = separator;
    }

    int height() {
        return height;
    }

    long count() {
        return count;
    }

    /** Returns whether the subtree is unchanged since the {@link Balancer} last checked it. */
    boolean isBalanced() {
        return isBalanced;
    }

    void markBalanced() {
        isBalanced = true;
    }
}

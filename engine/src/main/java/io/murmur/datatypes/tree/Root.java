package io.murmur.datatypes.tree;

import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An open paged collection: a header that its type defines, and a few trees. The same operations on the
 * same root always give the same encoding. Not thread-safe.
 */
public final class Root {

    private final Kind kind;
    private final PageTable pages;
    private final List<PagedTree> trees = new ArrayList<>();
    private byte[] header;
    private @Nullable TypedValue source;

    private Root(Kind kind, byte[] header, PageTable pages) {
        this.kind = kind;
        this.header = header;
        this.pages = pages;
    }

    /** Creates a collection with a new id, an empty header and empty trees. */
    public static Root create(Kind kind, int treeCount, PageContext context) {
        Root root = new Root(kind, Element.EMPTY, new PageTable(context.newId(), context, 0, List.of()));
        root.ensureTreeCount(treeCount);
        return root;
    }

    /**
     * Opens an encoded root. Reads no page.
     *
     * @throws DamagedCollectionException if the value is malformed
     */
    public static Root decode(TypedValue value, PageContext context) {
        StoredRoot stored = StoredRoot.of(value);
        PageTable pages = new PageTable(stored.id(), context, stored.nextPageNumber(), stored.inline());
        Root root = new Root(stored.kind(), stored.header(), pages);
        PageReader trees = stored.treesReader();
        trees.readAll(StoredRoot::readTopLevels).forEach(root::addTree);
        pages.setDecodedReferences(trees.references());
        root.source = value;
        return root;
    }

    private void addTree(List<Subtree> subtrees) {
        trees.add(new PagedTree(subtrees, pages));
    }

    public Kind kind() {
        return kind;
    }

    public byte[] header() {
        return header;
    }

    /** Replaces the header. It should be short, because each change writes it. */
    public void setHeader(byte[] header) {
        this.header = header;
    }

    public int treeCount() {
        return trees.size();
    }

    /** Appends empty trees until there are {@code count}. */
    public void ensureTreeCount(int count) {
        while (trees.size() < count) {
            addTree(new ArrayList<>());
        }
    }

    public PagedTree tree(int index) {
        return trees.get(index);
    }

    /** Returns the value that this root was decoded from, or null if it was created. */
    public @Nullable TypedValue source() {
        return source;
    }

    /**
     * Runs a function that only reads this collection, and returns its result. Returns null instead if the function's
     * range reads and prefetches need more than {@code maxBytes} of leaves and large values. These pages are then not
     * fetched.
     */
    public <T> @Nullable T tryRead(long maxBytes, Supplier<T> reader) {
        return pages.tryRead(maxBytes, reader);
    }

    /**
     * Returns the value to store under the collection's key, with the new pages inline. The root remains usable.
     *
     * @throws MissingPages if rebalancing needs pages that are not in memory; the root must then be discarded
     */
    public TypedValue encode() {
        return StoredRoot.encode(kind, header, writeTrees(), pages);
    }

    /**
     * Removes and returns the new pages, so that a collection can be built with bounded memory. The caller must store
     * them before it commits the root. Appending never needs these pages again; other operations get them from the
     * {@link PageContext}.
     *
     * @throws MissingPages as {@link #encode()} does
     */
    public List<Page> takePages() {
        writeTrees();
        List<Page> taken = InlinePage.toPages(pages.inlinePages());
        pages.clearInlinePages();
        return taken;
    }

    private PageWriter writeTrees() {
        PageWriter out = new PageWriter();
        out.writeList(trees, tree -> tree.write(out));
        pages.retainReachable(out.references());
        return out;
    }
}

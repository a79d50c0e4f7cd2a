package io.murmur.datatypes.tree;

import io.murmur.model.TypedValue;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps all pages in a map, for collections that are built or read outside a cluster. Not thread-safe. */
public final class MemoryPages implements PageContext {

    private final TreeShape shape;
    private final Supplier<CollectionId> ids;
    private final Map<PageName, byte[]> pages = new LinkedHashMap<>();

    public MemoryPages(TreeShape shape, Supplier<CollectionId> ids) {
        this.shape = shape;
        this.ids = ids;
    }

    /** Returns a context without pages, for reading what a root itself contains. */
    public static MemoryPages none() {
        return new MemoryPages(TreeShape.DEFAULT, () -> {
            throw new IllegalStateException("reading a root creates no collection");
        });
    }

    @Override
    public TreeShape shape() {
        return shape;
    }

    @Override
    public @Nullable Page page(PageName name) {
        byte[] content = pages.get(name);
        return content == null ? null : new Page(name, content);
    }

    @Override
    public CollectionId newId() {
        return ids.get();
    }

    public void add(Page page) {
        pages.put(page.name(), page.content());
    }

    /** Returns the modifiable map of pages. */
    public Map<PageName, byte[]> pages() {
        return pages;
    }

    /** Adds the inline pages of an encoded root, and returns the root without them. */
    public TypedValue store(TypedValue root) {
        StoredRoot stored = StoredRoot.of(root);
        stored.inlinePages().forEach(this::add);
        return stored.without(name -> true);
    }
}

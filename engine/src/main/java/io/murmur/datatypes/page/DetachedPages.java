package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.spi.atomic.TransactionFunction;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the new pages of one run of a transaction outside their roots until the run ends. Otherwise each command would
 * copy the pages of all earlier commands on its key, which takes quadratic time. Not thread-safe.
 */
public final class DetachedPages {

    /** Inline pages are detached if their total size exceeds this multiple of {@link TreeShape#pageBytes}. */
    private static final long MIN_PAGES = 4;

    /** The maximum size of the detached pages, which include unreachable ones. Further pages stay inline. */
    private static final long MAX_BYTES = 2L * TransactionFunction.MAX_WRITTEN_BYTES;

    private final PageSource stored;
    private final Map<PageName, Page> pages = new HashMap<>();
    private final long maxBytes;
    private long bytes;

    public DetachedPages(PageSource stored) {
        this(stored, MAX_BYTES);
    }

    /** Creates an instance that detaches at most {@code maxBytes} of pages. */
    public DetachedPages(PageSource stored, long maxBytes) {
        this.maxBytes = Math.min(maxBytes, MAX_BYTES);
        this.stored = stored;
    }

    /** Returns an encoded root, without its inline pages if they are worth detaching. */
    public TypedValue detach(TypedValue value, TreeShape shape) {
        StoredRoot root = StoredRoot.of(value);
        if (root.inlineBytes() <= MIN_PAGES * shape.pageBytes() || bytes + root.inlineBytes() > maxBytes) {
            return value;
        }
        bytes += root.inlineBytes();
        root.inlinePages().forEach(page -> pages.put(page.name(), page));
        return root.without(name -> true);
    }

    public boolean isEmpty() {
        return pages.isEmpty();
    }

    /** Returns the size of the detached pages, including those that have become unreachable. */
    public long bytes() {
        return bytes;
    }

    /** Returns the context in which to decode a root that {@link #detach} has returned for a key. */
    public Context pages(Key key) {
        return new Context(key);
    }

    /** Returns the encoded root with its reachable detached pages inline again. */
    public TypedValue attach(StoredRoot root, Key key) {
        return root.copy(root.id(), new Context(key), name -> !pages.containsKey(name));
    }

    /** The stored and the detached pages of one key. */
    public final class Context implements PageContext {
        private final Key key;
        private PageContext current;
        private long readBytes;

        private Context(Key key) {
            this.key = key;
            this.current = stored.pages(key);
        }

        /** Starts another command, which gets its own limit on the elements that it decodes. */
        public void renew() {
            current = stored.pages(key);
        }

        /** Returns the total size of the pages that were looked up. */
        public long readBytes() {
            return readBytes;
        }

        @Override
        public TreeShape shape() {
            return current.shape();
        }

        @Override
        public @Nullable Page page(PageName name) {
            Page own = pages.get(name);
            Page page = own != null ? own : current.page(name);
            readBytes += page == null ? 0 : page.content().length;
            return page;
        }

        @Override
        public void beforeSlowWork() {
            current.beforeSlowWork();
        }

        @Override
        public void releasePages() {
            current.releasePages();
        }

        @Override
        public @Nullable TypedValue upload(byte[] content) {
            return current.upload(content);
        }

        @Override
        public CollectionId newId() {
            return current.newId();
        }
    }
}

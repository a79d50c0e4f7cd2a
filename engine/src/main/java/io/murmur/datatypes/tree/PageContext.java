package io.murmur.datatypes.tree;

import io.murmur.model.TypedValue;
import org.jspecify.annotations.Nullable;

/** Supplies a {@link Root} with pages, sizes and ids. No method may block. */
public interface PageContext {

    TreeShape shape();

    /** Returns a page, or null if it is not in memory. */
    @Nullable
    Page page(PageName name);

    /** Returns an unused id for a new collection. */
    CollectionId newId();

    /**
     * Called before a long computation. On an event loop, it may throw an exception, so that the caller's operation
     * runs again on a worker thread.
     */
    default void beforeSlowWork() {}

    /** Called when the operation no longer needs the pages that it has read so far, even if it runs again. */
    default void releasePages() {}

    /**
     * Stores the pages of a new string before its root is committed. May throw an exception, so that the caller's
     * operation runs again once the pages are stored.
     *
     * @param content must be the same array each time the operation runs
     * @return the root, or null if the caller must build the root with its pages inline
     */
    default @Nullable TypedValue upload(byte[] content) {
        return null;
    }
}

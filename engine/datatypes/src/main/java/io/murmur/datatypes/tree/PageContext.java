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

    /** Announces a long computation. On an event loop, this may throw an exception to rerun the function elsewhere. */
    default void beforeSlowWork() {}

    /** Announces that the function will not use its earlier pages again, even if it is rerun. */
    default void releasePages() {}

    /**
     * Stores the pages of a new string ahead of its root. May throw an exception to rerun the function afterwards.
     *
     * @param content the same array in each run
     * @return the root, or null if the caller must build it with its pages inline
     */
    default @Nullable TypedValue upload(byte[] content) {
        return null;
    }
}

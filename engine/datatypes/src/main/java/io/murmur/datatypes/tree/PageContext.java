package io.murmur.datatypes.tree;

import org.jspecify.annotations.Nullable;

/** Supplies a {@link Root} with pages, sizes and ids. No method may block. */
public interface PageContext {

    TreeShape shape();

    /** Returns a page's content, or null if the page is not in memory. */
    byte @Nullable [] page(PageName name);

    /** Returns an unused id for a new collection. */
    CollectionId newId();

    /** Announces a long computation. On an event loop, this may throw an exception to rerun the function elsewhere. */
    default void beforeSlowWork() {}
}

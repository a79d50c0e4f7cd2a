/**
 * The data structure of large collections (docs/design/collections.md#roots-and-pages). A key stores a
 * {@link io.murmur.datatypes.tree.Root}, which has the top level of one or more
 * {@link io.murmur.datatypes.tree.PagedTree}s. The other levels are immutable {@link io.murmur.datatypes.tree.Page}s.
 *
 * <p>This package performs no I/O. An operation that needs a page which is not in memory throws
 * {@link io.murmur.datatypes.tree.MissingPages}, and new pages are stored inline in the root. Code that stores or
 * copies pages uses {@link io.murmur.datatypes.tree.StoredRoot}, which is independent of the collection's type.
 */
@NullMarked
package io.murmur.datatypes.tree;

import org.jspecify.annotations.NullMarked;

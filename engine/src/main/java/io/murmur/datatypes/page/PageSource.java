package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Key;

/** Supplies the pages of any key to one command. Not thread-safe. */
public interface PageSource {
    /** Returns the context in which to decode or create the collection at a key. */
    PageContext pages(Key key);
}

package io.murmur.migration.load;

import io.murmur.datatypes.tree.PageName;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Finds the saved pages of one cache. */
public interface SavedPages {

    /** A source for roots whose pages are all inline. */
    SavedPages NONE = name -> null;

    /** Returns a page's content, or null if it was not saved. Performs blocking I/O. */
    byte @Nullable [] read(PageName name) throws IOException;
}

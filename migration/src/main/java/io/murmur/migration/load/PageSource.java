package io.murmur.migration.load;

import io.murmur.datatypes.page.PageKeys;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Cell;
import io.murmur.storage.BackupSsTables;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Finds the saved pages of one cache. */
public interface PageSource {

    /** A source for roots whose pages are all inline. */
    PageSource NONE = name -> null;

    /** Returns a page's content, or null if it was not saved. Performs blocking I/O. */
    byte @Nullable [] read(PageName name) throws IOException;

    /** Returns the pages of a cache in a backup. */
    static PageSource of(BackupSsTables tables, String cache) {
        return name -> tables.get(PageKeys.of(cache, name)) instanceof Cell.Live live ? live.bytes() : null;
    }
}

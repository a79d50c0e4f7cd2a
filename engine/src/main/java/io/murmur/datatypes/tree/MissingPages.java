package io.murmur.datatypes.tree;

import java.util.Collection;
import java.util.List;

/**
 * Signals that an operation needs pages that are not in memory. The caller discards its changes, fetches the pages and
 * runs the operation again. This is normal control flow, so there is no stack trace.
 */
public final class MissingPages extends RuntimeException {

    private final transient List<PageName> names;
    private final transient List<PageName> upcoming;

    public MissingPages(Collection<PageName> names) {
        this(names, List.of());
    }

    MissingPages(Collection<PageName> names, Collection<PageName> upcoming) {
        super("pages of a collection are not in memory", null, false, false);
        this.names = List.copyOf(names);
        this.upcoming = List.copyOf(upcoming);
    }

    /** Returns the pages to fetch. The next attempt may also need the pages that they refer to. */
    public List<PageName> names() {
        return names;
    }

    /** Returns further pages of one collection, which the next operations will probably need. */
    public List<PageName> upcoming() {
        return upcoming;
    }

    static void throwIfAny(Collection<PageName> names) {
        if (!names.isEmpty()) {
            throw new MissingPages(names);
        }
    }
}

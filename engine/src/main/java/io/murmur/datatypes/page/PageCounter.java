package io.murmur.datatypes.page;

/** The events that a {@link PageStore} counts. */
public enum PageCounter {
    /** A page was read from a replica. */
    FETCHED,
    /** A page was written to a majority of its replicas. */
    WRITTEN,
    /** The sweeper deleted a page. */
    DELETED,
    /** A command failed because a page is missing or damaged. */
    MISSING
}

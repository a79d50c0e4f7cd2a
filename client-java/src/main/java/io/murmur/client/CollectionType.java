package io.murmur.client;

/** The type of a collection, which determines its {@link CollectionView}. */
public enum CollectionType {
    /** A Redis hash; see {@link MapView}. */
    HASH,
    /** A Redis set; see {@link SetView}. */
    SET,
    /** A Redis sorted set; see {@link SortedSetView}. */
    SORTED_SET,
    /** A Redis list; see {@link ListView}. */
    LIST,
    /** A Redis stream; see {@link QueueView}. */
    STREAM
}

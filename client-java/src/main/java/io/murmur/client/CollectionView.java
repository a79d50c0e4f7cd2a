package io.murmur.client;

import java.time.Duration;

/**
 * A handle to a collection that is stored under one key of a {@link Cache}, where Redis clients see the same data. An
 * absent key is an empty collection. Removing the last element deletes the key, and with it the TTL, except in a queue.
 * Nodes compare elements by their encoded bytes, not with {@code equals}.
 *
 * <p>Each method sends one request and blocks, unless it says otherwise. A change is atomic, and is applied only once
 * even if the client retries it. A request takes at most 10,000 elements and 15 MiB.
 *
 * <p>A failed request throws a {@link MurmurException}. It is an {@link InvalidRequestException} if the key holds
 * another type, a codec fails, a limit is exceeded, or the cluster has not been upgraded to a version with the operation.
 *
 * <p>An iterator fetches elements in batches, and is neither a snapshot nor thread-safe. Except in a list, it returns
 * every element that stays unchanged during the iteration once. It does not support removal.
 *
 * <p>Methods such as {@link MapView#asMap} adapt a view to an interface of {@code java.util}. Every method of an adapter
 * accesses the cluster, and may throw a {@link MurmurException}. Operations on single elements are atomic, but bulk
 * operations are not, and take any number of elements. Iterators support removal. Null is not allowed as an element,
 * and queries do not find it.
 *
 * <p>Views are immutable and thread-safe. Applications must not implement them.
 */
public interface CollectionView {
    /** Returns the number of elements. */
    long size();

    /** Returns whether there are no elements. */
    default boolean isEmpty() {
        return size() == 0;
    }

    /** Removes all elements by deleting the key. */
    void clear();

    /**
     * Sets the TTL of the whole collection, counted from now. Returns false, and changes nothing, if the key is absent.
     *
     * @param ttl from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the TTL is out of range
     */
    boolean expire(Duration ttl);

    /** Removes the TTL of the whole collection, but not those of its elements. Returns false if the key is absent. */
    boolean persist();

    /** Returns whether the key exists, and its TTL. The TTLs of the elements do not affect it. */
    TtlResult ttl();

    /**
     * Returns a view of the same collection that uses the given options. The timeout applies to each request, and the
     * TTL to a collection that this view creates. The consistency level applies to reads, and also to changes if it is
     * SERIAL or LOCAL_SERIAL.
     *
     * @throws IllegalArgumentException if any other option is set, or the level is ANY
     */
    CollectionView withOptions(RequestOptions options);
}

package io.murmur.client;

/**
 * A handle to a collection that is stored under one key of a {@link Cache}, where Redis clients see the same data. An
 * absent key is an empty collection. Use {@link Cache#delete} to remove all elements.
 *
 * <p>Each method sends one request and blocks, unless it says otherwise. A change is atomic, and is applied only once
 * even if the client retries it. A request takes at most 10,000 elements and 15 MiB.
 *
 * <p>A failed request throws a {@link MurmurException}. It is an {@link InvalidRequestException} if the key holds
 * another type, a codec fails, a limit is exceeded, or the cluster's version is below 3.
 *
 * <p>An iterator fetches elements in batches, and is neither a snapshot nor thread-safe. It returns every element that
 * stays unchanged during the iteration, and may repeat elements if the collection changes. It does not support removal.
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

    /**
     * Returns a view of the same collection that uses the given options. The timeout applies to each request, and the
     * TTL to a collection that this view creates. The consistency level applies to reads, and also to changes if it is
     * SERIAL or LOCAL_SERIAL.
     *
     * @throws IllegalArgumentException if any other option is set, or the level is ANY
     */
    CollectionView withOptions(RequestOptions options);
}

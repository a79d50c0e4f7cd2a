package io.murmur.datatypes.collection;

import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the elements of a hash or set, and hides those that have expired.
 *
 * @param <P> the data stored for each name
 */
interface TableLayout<P> extends NameLayout {

    @Nullable
    P get(BinaryString name);

    @Nullable
    Long expiresAtMillis(BinaryString name);

    /** Stores an element, and returns whether it is new. */
    boolean put(BinaryString name, P element);

    /** Removes an element, and returns whether it existed. */
    boolean remove(BinaryString name);

    default void forEach(BiConsumer<BinaryString, P> action) {
        forEach(0, positions(), true, action);
    }

    /** Implements {@link ExpiringElements#positions}. */
    default int positions() {
        return size();
    }

    /** Implements {@link ExpiringElements#forEach(int, int, boolean, BiConsumer)}. */
    void forEach(int from, int to, boolean withValues, BiConsumer<BinaryString, P> action);

    /** Requests the pages for indexing names under a new expiry time. */
    default void prefetchForExpiry(Collection<BinaryString> names, long expiresAtMillis) {}

    boolean hasExpiringElements();

    /** Returns the {@linkplain io.murmur.protocol.wire.ExpiringValue#header header} with the elements' expiry times. */
    byte[] header();

    /**
     * Deletes expired elements, and returns false if there are none.
     *
     * @param limit the maximum number of elements to delete, unless they can all be removed as one range
     * @param needsNames whether {@link #finishChanges} must return their names, which can be much slower
     */
    boolean deleteExpired(int limit, boolean needsNames);

    /** Completes a series of changes, and returns the names of the expired elements that are deleted with it. */
    List<BinaryString> finishChanges();
}

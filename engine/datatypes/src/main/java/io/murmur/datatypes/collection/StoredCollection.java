package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.ExpiringValue;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A decoded, mutable copy of the collection in a cell. Changes take effect only when the result of {@link #encode} is
 * written back. Not thread-safe.
 *
 * <p>Any method of a paged collection may throw {@link MissingPages}. The caller must then discard the copy, fetch the
 * pages and start again.
 */
public interface StoredCollection {

    /**
     * Decodes cells into collections.
     *
     * @param <C> the collection type
     */
    @FunctionalInterface
    interface Decoder<C> {

        /**
         * Returns the cell's collection, or an empty collection if the cell is null.
         *
         * @param nowMillis the time, in milliseconds since the Unix epoch, that decides which elements have expired
         * @throws WrongTypeException if the value has another type
         */
        C of(Cell.@Nullable Live cell, long nowMillis, PageContext pages);
    }

    /**
     * One version of a paged collection, which can be decoded again for as long as its pages exist.
     *
     * @param nowMillis the time to pass to the {@link Decoder}
     */
    record Snapshot(TypedValue root, long nowMillis) {}

    /** Returns the number of elements, excluding expired ones. */
    int size();

    /** Returns false if the key must be deleted instead of storing this collection. */
    default boolean exists() {
        return size() > 0;
    }

    /** Returns whether the collection has changed since it was last decoded or encoded. */
    boolean isChanged();

    /** Returns a number that grows with each change. */
    long changeCount();

    /** Returns the version that was decoded, or null if the collection is flat, new or has been changed. */
    @Nullable
    Snapshot snapshot();

    /** Runs a function that only reads this collection, or returns null if it needs over {@code maxBytes} of pages. */
    <T> @Nullable T tryRead(long maxBytes, Supplier<T> reader);

    /** Encodes the collection and clears the changed flag. Use {@link ExpiringValue#of} to add the key's expiry. */
    TypedValue encode();

    /** Starts recording element changes in the returned list. Only hashes and sets record changes. */
    default List<FieldChange> recordChanges() {
        return List.of();
    }

    /** Completes the list of recorded changes. */
    default void stopRecording() {}
}

package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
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
public abstract class StoredCollection {

    /**
     * Decodes cells into collections.
     *
     * @param <C> the collection type
     */
    @FunctionalInterface
    public interface Decoder<C> {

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
    public record Snapshot(TypedValue root, long nowMillis) {}

    private boolean isChanged;
    private long changeCount;

    /** Returns the number of elements, excluding expired ones. */
    public abstract int size();

    /** Returns false if the key must be deleted instead of storing this collection. */
    public boolean exists() {
        return size() > 0;
    }

    /** Returns whether the collection has changed since it was last decoded or encoded. */
    public final boolean isChanged() {
        return isChanged;
    }

    /** Returns a number that grows with each change. */
    public final long changeCount() {
        return changeCount;
    }

    /** Returns the version that was decoded, or null if the collection is flat, new or has been changed. */
    public final @Nullable Snapshot snapshot() {
        Root root = pagedRoot();
        TypedValue source = root == null || changeCount > 0 ? null : root.source();
        return source == null ? null : new Snapshot(source, nowMillis());
    }

    /** Runs a function that only reads this collection, or returns null if it needs over {@code maxBytes} of pages. */
    public final <T> @Nullable T tryRead(long maxBytes, Supplier<T> reader) {
        Root root = pagedRoot();
        return root == null ? reader.get() : root.tryRead(maxBytes, reader);
    }

    /** Encodes the collection and clears the changed flag. Use {@link ExpiringValue#of} to add the key's expiry. */
    public abstract TypedValue encode();

    /** Starts recording element changes in the returned list. Only hashes and sets record changes. */
    public List<FieldChange> recordChanges() {
        return List.of();
    }

    /** Completes the list of recorded changes. */
    public void stopRecording() {}

    /** Returns the root of the pages, or null if the collection is flat. */
    protected abstract @Nullable Root pagedRoot();

    /** Returns the time that decides which elements have expired. */
    protected long nowMillis() {
        return 0;
    }

    protected final void markChanged() {
        isChanged = true;
        changeCount++;
    }

    /** Clears the changed flag. Every implementation of {@link #encode} calls it. */
    protected final void markEncoded() {
        isChanged = false;
    }
}

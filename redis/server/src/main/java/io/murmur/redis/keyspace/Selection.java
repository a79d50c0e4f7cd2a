package io.murmur.redis.keyspace;

import io.murmur.redis.resp.Reply;

/**
 * The elements of a collection that make up a reply. They have positions from 0, and can be read in parts.
 *
 * @param size the number of elements
 * @param positions the number of positions; differs from {@code size} if the reader skips or groups elements
 * @param <C> the collection type
 */
public record Selection<C>(int size, int positions, Reader<C> reader) {
    /**
     * Formats a part of a selection. It must not refer to the collection in which the elements were selected, because
     * that retains all pages that it has decoded.
     *
     * @param <C> the collection type
     */
    @FunctionalInterface
    public interface Reader<C> {
        /**
         * Returns the positions from {@code from}, inclusive, to {@code to}, exclusive, as one of the types that
         * {@link Reply.Parts} allows. The range may be empty.
         *
         * @param collection any copy of the version in which the elements were selected
         */
        Reply read(C collection, int from, int to);
    }

    /** Creates a selection with an element at each position. */
    public Selection(int size, Reader<C> reader) {
        this(size, size, reader);
    }
}

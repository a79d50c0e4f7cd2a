package io.murmur.cluster.atomic;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes new values for several keys, which are committed atomically. Must be pure, because it may run
 * several times, on any event loop, and on values that turn out to be inconsistent. Only its last run can commit.
 *
 * @param <R> the type of the result returned to the caller
 */
@FunctionalInterface
public interface TransactionFunction<R> {

    /** Maximum number of keys of a transaction that spans several slots or caches. */
    int MAX_KEYS = 4096;

    /**
     * Computes the transaction's changes.
     *
     * @param current the {@linkplain Cell#valueOrTombstone value or tombstone} of each key, in key order
     * @param wallMillis the current time in milliseconds since the Unix epoch
     */
    Changed<R> apply(List<Cell> current, long wallMillis);

    /**
     * The new cells and the result of a transaction.
     *
     * @param next one cell per key, in key order: a new tombstone deletes the key, and the original object leaves it
     *     unchanged. Versions are ignored.
     * @param extension null, except in the result of {@link #needing}
     */
    record Changed<R>(List<Cell> next, R result, @Nullable Extension<R> extension) {

        public Changed(List<Cell> next, R result) {
            this(next, result, null);
        }

        /**
         * Requests more keys, and continues with another function in the same transaction. A retry starts with the original
         * function. An added key that is absent has no reliable {@link Cell#lastChange}.
         *
         * @param keys all keys of {@code function}, sorted and distinct
         */
        @SuppressWarnings("NullAway") // Only the last function has a result.
        public static <R> Changed<R> needing(List<Key> keys, TransactionFunction<R> function) {
            return new Changed<>(List.of(), null, new Extension<>(keys, function));
        }
    }

    /** The continuation of a function that {@linkplain Changed#needing needs more keys}. */
    record Extension<R>(List<Key> keys, TransactionFunction<R> function) {}
}

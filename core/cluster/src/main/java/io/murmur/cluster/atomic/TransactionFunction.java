package io.murmur.cluster.atomic;

import io.murmur.model.Cell;
import java.util.List;

/**
 * Computes new values for several keys of one slot, which are committed atomically. Must be pure, because it may run
 * several times.
 *
 * @param <R> the type of the result returned to the caller
 */
@FunctionalInterface
public interface TransactionFunction<R> {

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
     */
    record Changed<R>(List<Cell> next, R result) {}
}

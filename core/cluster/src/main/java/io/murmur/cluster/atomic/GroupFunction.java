package io.murmur.cluster.atomic;

import io.murmur.model.Cell;
import java.util.List;

/**
 * Function of the values of several keys of one slot, whose results take effect together or not at all. Pure, since it may be applied more than
 * once.
 *
 * @param <R> what the caller is told
 */
@FunctionalInterface
public interface GroupFunction<R> {

    /**
     * @param current the {@linkplain Cell#valueOrTombstone value or tombstone} of each key, in key order
     * @param wallMillis now, in milliseconds since the Unix epoch
     */
    Changed<R> apply(List<Cell> current, long wallMillis);

    /**
     * What the keys are to hold.
     *
     * @param next in their order; a new tombstone to delete a key, and the same object as before for no change. Versions do not count.
     */
    record Changed<R>(List<Cell> next, R answer) {}
}

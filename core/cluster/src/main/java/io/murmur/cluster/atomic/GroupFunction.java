package io.murmur.cluster.atomic;

import io.murmur.model.Cell;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Function of the values of several keys of one slot, whose results take effect together or not at all. Pure, since it may be applied more than
 * once.
 *
 * @param <R> what the caller is told
 */
@FunctionalInterface
public interface GroupFunction<R> {

    /**
     * @param current what the keys hold, in their order; null where there is nothing
     * @param wallMillis now, in milliseconds since the Unix epoch
     */
    Changed<R> apply(List<Cell.@Nullable Live> current, long wallMillis);

    /**
     * What the keys are to hold.
     *
     * @param next in their order; null for nothing, and the same object as before for no change. Versions do not count.
     */
    record Changed<R>(List<Cell.@Nullable Live> next, R answer) {}
}

package io.murmur.spi.atomic;

import io.murmur.model.Cell;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes a key's new value in an atomic operation. Must be pure, because it may run several times before a result is
 * committed.
 *
 * @param <R> the type of the result returned to the caller
 */
@FunctionalInterface
public interface UpdateFunction<R> {

    /**
     * Computes the change to apply.
     *
     * @param current the key's value, or null if it is absent, deleted or expired
     * @param wallMillis the current time in milliseconds since the Unix epoch, from which TTLs are counted
     */
    Update<R> apply(Cell.@Nullable Live current, long wallMillis);

    /** Applies this function to the key's {@linkplain Cell#valueOrTombstone value or tombstone}. */
    default Update<R> applyToCell(Cell current, long wallMillis) {
        return apply(Cell.visible(current, wallMillis), wallMillis);
    }

    /** Like {@link #applyToCell}, for a value whose tags have been removed. They are added to the result again. */
    default Update<R> applyToTagged(Cell current, long wallMillis) {
        return applyToCell(current, wallMillis);
    }

    /**
     * Returns whether this function only {@linkplain Cell#isRewrite rewrites} the key's cell with a new version, which
     * clients do not see as a change.
     */
    default boolean isRewrite() {
        return false;
    }

    /**
     * Returns whether this function leaves the key absent, whatever it holds. If it runs within one of several regions,
     * it writes a tombstone even for an absent key, because another region may have a value.
     */
    default boolean isDeletion() {
        return false;
    }

    /**
     * Returns whether the cell is rewritten even if it is unchanged, so that no earlier operation with an unknown
     * outcome can take effect afterwards.
     */
    default boolean isFence() {
        return false;
    }

    /**
     * Returns whether the function never changes the key, and its result must belong to the version that is reported
     * with it. It then sees the last value of its batch, because all values of a batch have the same version.
     */
    default boolean isRead() {
        return false;
    }

    /** Returns false if the caller resubmits the operation after this result, so that retries must not receive it. */
    default boolean isFinal(R result) {
        return true;
    }

    /** Returns whether this shard will soon change the key again, so that the next ballot is worth preparing. */
    default boolean expectsFollowUp() {
        return false;
    }

    /**
     * Announces a run of this function. Work that does not affect the result, such as reorganizing the value, can be
     * left to the last operation of a batch.
     *
     * @param isLastInBatch whether no other operation is expected to run before the commit; only a hint
     */
    default void beforeRun(boolean isLastInBatch) {}

    /** Returns the tags of the value that this function stores. By default an entry keeps its current tags. */
    default List<TagGeneration> nextTags(List<TagGeneration> current) {
        return current;
    }

    /** Returns whether this function receives and returns values in their stored form, which includes their tags. */
    default boolean usesStoredForm() {
        return false;
    }

    /**
     * A change function that also receives tombstones, so that it can see when an absent key
     * {@linkplain Cell#lastChange last changed}.
     */
    @FunctionalInterface
    interface OfCell<R> extends UpdateFunction<R> {

        @Override
        Update<R> applyToCell(Cell current, long wallMillis);

        @Override
        default Update<R> apply(Cell.@Nullable Live current, long wallMillis) {
            return applyToCell(Cell.valueOrTombstone(current, wallMillis), wallMillis);
        }
    }

    /**
     * Encodes a result so that replicas can store it and return it when the client retries. Returns null if there is
     * nothing to store.
     */
    default byte @Nullable [] encodeResult(R result) {
        throw new IllegalStateException("this operation does not support client retries");
    }

    /** Decodes a result that {@link #encodeResult} encoded. */
    default R decodeResult(byte @Nullable [] encoded) {
        throw new IllegalStateException("this operation does not support client retries");
    }

    /** The change to apply to the key, and the result to return once it is committed. */
    sealed interface Update<R> {

        R result();

        /** Leaves the key unchanged. */
        record Keep<R>(R result) implements Update<R> {}

        /**
         * Stores a value.
         *
         * @param expiresAtMillis the expiry time as in {@link Cell.Live}, or {@link Cell#NEVER}
         * @param keepsTags false if the value replaces the entry as a plain write does, which drops its tags
         */
        record Put<R>(TypedValue value, long expiresAtMillis, R result, boolean keepsTags) implements Update<R> {
            /** Creates a modification of the entry, which keeps its tags. */
            public Put(TypedValue value, long expiresAtMillis, R result) {
                this(value, expiresAtMillis, result, true);
            }
        }

        /**
         * Deletes the key.
         *
         * @param isAlwaysChange whether this changes even a key without a value, as when a script sets and then deletes
         *     it
         */
        record Remove<R>(R result, boolean isAlwaysChange) implements Update<R> {

            /** Creates a deletion that has no effect on an absent key. */
            public Remove(R result) {
                this(result, false);
            }
        }
    }
}

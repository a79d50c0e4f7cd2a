package io.murmur.cluster.atomic;

import io.murmur.model.Cell;
import org.jspecify.annotations.Nullable;

/**
 * Function that an atomic operation applies to a key's value: a pure function, since it may be applied more than once before one of its
 * results is accepted.
 *
 * @param <R> what the caller is told
 */
@FunctionalInterface
public interface ChangeFunction<R> {

    /**
     * @param current what the key holds, or null when there is nothing: never written, deleted, or expired
     * @param wallMillis now, in milliseconds since the Unix epoch: what times to live count from
     */
    Step<R> apply(Cell.@Nullable Live current, long wallMillis);

    /** Applies this function to the key's {@linkplain Cell#valueOrTombstone value or tombstone}. */
    default Step<R> applyToCell(Cell current, long wallMillis) {
        return apply(Cell.visible(current, wallMillis), wallMillis);
    }

    /** Returns whether the cell that this function stores is a {@linkplain Cell#isRewrite rewrite}. */
    default boolean isRewrite() {
        return false;
    }

    /** A function that needs the {@linkplain Cell#lastChange last change} of a key, even of one without a value. */
    @FunctionalInterface
    interface OfCell<R> extends ChangeFunction<R> {

        @Override
        Step<R> applyToCell(Cell current, long wallMillis);

        @Override
        default Step<R> apply(Cell.@Nullable Live current, long wallMillis) {
            return applyToCell(Cell.valueOrTombstone(current, wallMillis), wallMillis);
        }
    }

    /** What owners keep of an answer, to give it again when a client asks twice; null for nothing. */
    default byte @Nullable [] kept(R answer) {
        throw new IllegalStateException("no client asks for this twice");
    }

    /** The answer of which this was kept. */
    default R recalled(byte @Nullable [] kept) {
        throw new IllegalStateException("no client asks for this twice");
    }

    /** What is to be done, and what the caller is told once it is. */
    sealed interface Step<R> {

        R answer();

        /** Nothing is to change. */
        record Keep<R>(R answer) implements Step<R> {}

        /**
         * The key is to hold this value.
         *
         * @param expiresAtMillis as of a {@link Cell.Live}; {@link Cell#NEVER} for no expiry
         */
        record Put<R>(byte[] value, long expiresAtMillis, R answer) implements Step<R> {}

        /**
         * Deletes the key.
         *
         * @param isAlwaysChange whether this changes even a key without a value, as when a script sets and then deletes it
         */
        record Remove<R>(R answer, boolean isAlwaysChange) implements Step<R> {

            /** Deletes the value if there is one. */
            public Remove(R answer) {
                this(answer, false);
            }
        }
    }
}

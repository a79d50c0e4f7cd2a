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

        /** The key is to hold nothing. */
        record Remove<R>(R answer) implements Step<R> {}
    }
}

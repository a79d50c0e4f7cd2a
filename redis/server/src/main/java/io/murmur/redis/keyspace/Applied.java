package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.redis.pubsub.KeyChange;
import org.jspecify.annotations.Nullable;

/**
 * Result of the one application of a function that counts.
 *
 * @param change what it has written; null when it has only looked, which is not waited for
 * @param thrown what the function has thrown; the key is as it was then
 */
record Applied<R>(
        @Nullable R answer,
        @Nullable KeyChange change,
        @Nullable RuntimeException thrown) {

    /** Returns a function that throws nothing: what is thrown is for the command, not for the shard that decides. */
    static <R> ChangeFunction.OfCell<Applied<R>> of(ChangeFunction<R> change) {
        return (current, now) -> {
            try {
                Step<R> step = change.applyToCell(current, now);
                Applied<R> applied = new Applied<>(step.answer(), KeyChange.of(Cell.visible(current, now), step), null);
                return switch (step) {
                    case Step.Keep<R> ignored -> new Step.Keep<>(applied);
                    case Step.Put<R> put -> new Step.Put<>(put.value(), put.expiresAtMillis(), applied);
                    case Step.Remove<R> remove -> new Step.Remove<>(applied, remove.isAlwaysChange());
                };
            } catch (RuntimeException e) {
                return new Step.Keep<>(new Applied<>(null, null, e));
            }
        };
    }
}

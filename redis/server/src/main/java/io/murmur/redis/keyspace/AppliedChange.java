package io.murmur.redis.keyspace;

import io.murmur.datatypes.page.RunResult;
import io.murmur.model.Cell;
import io.murmur.redis.pubsub.CommitMessages;
import io.murmur.redis.pubsub.KeyChange;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of applying a change function to a key. If the function is retried, only the committed attempt is
 * reported.
 *
 * @param wasAbsent whether the key did not exist before
 * @param change the modification, or null if the function only read the key; {@code WAIT} ignores such operations
 * @param messages the keyspace notifications, or null if they are disabled
 * @param thrown the exception that the function threw, if any; the key is then unchanged
 */
record AppliedChange<R>(
        @Nullable R result,
        boolean wasAbsent,
        @Nullable KeyChange change,
        @Nullable CommitMessages messages,
        @Nullable RuntimeException thrown) {

    /**
     * Wraps a function so that its exceptions are returned to the command instead of being thrown on the coordinating
     * shard. Those that request another run propagate. The function sees no {@linkplain Placeholders placeholder}, but
     * a deletion still removes one, which cancels a load.
     *
     * @param toMessages creates the notifications of each run; null if they are disabled
     */
    static <R> UpdateFunction.OfCell<AppliedChange<R>> of(
            UpdateFunction<R> change, @Nullable Function<@Nullable KeyChange, CommitMessages> toMessages) {
        return new UpdateFunction.OfCell<>() {
            @Override
            public boolean isDeletion() {
                return change.isDeletion();
            }

            @Override
            public Update<AppliedChange<R>> applyToCell(Cell current, long now) {
                try {
                    Update<R> step = change.applyToCell(Placeholders.toTombstone(current), now);
                    if (isDeletion() && Placeholders.isPlaceholder(current)) {
                        step = new Update.Remove<>(step.result());
                    }
                    Cell.Live before = Placeholders.toNull(Cell.visible(current, now));
                    KeyChange made = KeyChange.of(before, step);
                    CommitMessages messages = toMessages == null ? null : toMessages.apply(made);
                    AppliedChange<R> applied = new AppliedChange<>(step.result(), before == null, made, messages, null);
                    return switch (step) {
                        case Update.Keep<R> ignored -> new Update.Keep<>(applied);
                        case Update.Put<R> put ->
                            new Update.Put<>(put.value(), put.expiresAtMillis(), applied, put.keepsTags());
                        case Update.Remove<R> remove -> new Update.Remove<>(applied, remove.isAlwaysChange());
                    };
                } catch (RuntimeException e) {
                    if (!(RunResult.of(e) instanceof RunResult.Fail)) {
                        throw e;
                    }
                    return new Update.Keep<>(new AppliedChange<>(null, false, null, null, e));
                }
            }
        };
    }
}

package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.UpdateFunction;

/**
 * An atomic operation that is one step of a multi-key transaction. Unlike other operations it is exempt from the size
 * and time limits, and it can run while the key holds a {@link TransactionLock}.
 *
 * @param <R> the result of the step
 */
public interface TransactionStep<R> extends UpdateFunction<R> {

    /** Returns whether this step may run while the key holds {@code lock}. */
    default boolean canBypass(TransactionLock lock) {
        return true;
    }

    /** Returns whether other operations wait for this step, so that it must not be delayed or rejected for overload. */
    default boolean isUrgent() {
        return true;
    }

    /** Returns whether {@code change} is an {@linkplain #isUrgent() urgent} step. */
    static boolean isUrgent(UpdateFunction<?> change) {
        return change instanceof TransactionStep<?> step && step.isUrgent();
    }

    @Override
    default boolean usesStoredForm() {
        return true;
    }
}

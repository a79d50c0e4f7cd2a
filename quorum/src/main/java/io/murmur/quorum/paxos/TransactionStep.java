package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.UpdateFunction;

/**
 * An atomic operation that is one step of a multi-key transaction. Other operations wait for it, so it is exempt from
 * the size, time and overload limits, and it can run while the key holds a {@link TransactionLock}.
 *
 * @param <R> the result of the step
 */
public interface TransactionStep<R> extends UpdateFunction<R> {

    @Override
    default boolean usesStoredForm() {
        return true;
    }
}

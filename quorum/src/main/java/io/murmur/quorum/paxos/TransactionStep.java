package io.murmur.quorum.paxos;

import io.murmur.spi.atomic.UpdateFunction;

/**
 * An atomic operation that is one step of a multi-key transaction. Other operations wait for the step, so it is exempt
 * from the size, time and overload limits. It must be
 * idempotent, because it is applied again if its outcome is unknown.
 *
 * @param <R> the result of the step
 */
public interface TransactionStep<R> extends UpdateFunction<R> {

    @Override
    default boolean usesStoredForm() {
        return true;
    }
}

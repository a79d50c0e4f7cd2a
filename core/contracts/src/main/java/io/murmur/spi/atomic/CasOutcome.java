package io.murmur.spi.atomic;

import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of an atomic operation. After a failure, {@link Failure#effect} states whether it may still have been
 * applied.
 *
 * @param <R> the result type of the {@link UpdateFunction}
 */
public sealed interface CasOutcome<R> {

    /**
     * A successful operation.
     *
     * @param result the result of the function invocation that was committed
     * @param version the version of the cell written or read, or null if the key was and remains absent
     * @param holders the number of replicas known to store exactly that cell
     */
    record Done<R>(R result, @Nullable Version version, int holders) implements CasOutcome<R> {}

    /** A failed operation. */
    record Failed<R>(Failure failure) implements CasOutcome<R> {}
}

package io.murmur.spi.atomic;

import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes several keys, whose changes are committed atomically. It must have no side effects, because it may
 * run several times, and on values that turn out to be inconsistent. Only its last run can commit.
 *
 * @param <R> the type of the result returned to the caller
 */
@FunctionalInterface
public interface TransactionFunction<R> {

    /**
     * Maximum number of keys that one run may use. Leaves a margin above 100,000 for internal keys. A run that has used
     * more is rejected, whatever it returns.
     */
    int MAX_KEYS = 1 << 17;

    /** Maximum total size of the values that one run writes, in bytes. Leaves a margin above 64 MiB for encoding. */
    int MAX_WRITTEN_BYTES = 80 << 20;

    /** Maximum total size of the values that a transaction's keys hold before it, in bytes. */
    int MAX_READ_BYTES = 128 << 20;

    /**
     * Starts a run on an event loop, which it must not block. The run may continue on other threads, one at a time,
     * while its keys stay locked. Runs never overlap, and the caller receives no outcome during a run.
     *
     * @return the result, which is never null; after an exception, the request fails without effect
     */
    CompletableFuture<R> run(TransactionView view);

    /** Returns whether a run may wait for its client. Such a function shares its locks with no other request. */
    default boolean isInteractive() {
        return false;
    }

    /**
     * Returns whether the function is expected to overwrite its declared keys without reading them or keeping their tags.
     * A wrong answer only costs another attempt.
     */
    default boolean isBlind() {
        return false;
    }

    /** Returns whether even the first run must exclude other writers of its keys, at the cost of a round trip. */
    default boolean needsMajorityLocks() {
        return isInteractive();
    }
}

package io.murmur.datatypes.page;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The threads that run the functions that are too slow for an event loop. Thread-safe. */
@FunctionalInterface
public interface Workers extends Executor {
    /**
     * Blocks the calling worker until a key is locked. Other tasks must run meanwhile, because one of them may hold the
     * lock.
     *
     * @param lock requests the lock
     * @return false if too many workers are blocked, or none can block, as in the simulator; the caller then ends its
     *     run, and repeats it once the key is locked
     */
    default boolean awaitLock(Supplier<CompletableFuture<Void>> lock) {
        return false;
    }
}

package io.murmur.client;

import org.jspecify.annotations.Nullable;

/** Observes a client's operations, for metrics and tracing. Must be thread-safe, and must not block or throw. */
@FunctionalInterface
public interface RequestObserver {

    /** The observation of one in-flight operation. */
    interface Observation {

        /**
         * Called when the operation completes, on the calling thread or an internal one, such as the event loop.
         *
         * @param failure the exception, or null if the operation succeeded
         */
        void onComplete(@Nullable Throwable failure);
    }

    /**
     * Called when an operation starts. Runs on the calling thread, so thread-local context is available.
     *
     * @param operation the method's name, such as {@code putIfAbsent}, or a step of a view, lock, semaphore or limiter,
     *     such as {@code map_put} or {@code lock_acquire}
     * @param cache the cache's name; {@code murmur.locks} for all locks, semaphores and limiters, and {@code *} for
     *     {@code listCaches}
     */
    Observation onStart(String operation, String cache);

    /** Returns an observer that notifies this observer and then {@code other}. */
    default RequestObserver andThen(RequestObserver other) {
        return (operation, cache) -> {
            Observation first = onStart(operation, cache);
            Observation second = other.onStart(operation, cache);
            return failure -> {
                first.onComplete(failure);
                second.onComplete(failure);
            };
        };
    }
}

package io.murmur.client;

import org.jspecify.annotations.Nullable;

/** Observes a client's operations, for metrics and tracing. Implementations must not block or throw. */
@FunctionalInterface
public interface CallObserver {

    /** The observation of one in-flight operation. */
    interface Observation {

        /**
         * Called when the operation completes, on the client's event loop or on the calling thread.
         *
         * @param failure the exception, or null if the operation succeeded
         */
        void end(@Nullable Throwable failure);
    }

    /**
     * Called when an operation starts. Runs on the calling thread, so thread-local context is available.
     *
     * @param operation the method's name, such as {@code putIfAbsent}
     */
    Observation begin(String operation, String cache);

    /** Returns an observer that notifies this observer and then {@code other}. */
    default CallObserver and(CallObserver other) {
        return (operation, cache) -> {
            Observation first = begin(operation, cache);
            Observation second = other.begin(operation, cache);
            return failure -> {
                first.end(failure);
                second.end(failure);
            };
        };
    }
}

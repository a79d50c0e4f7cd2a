package io.murmur.client;

import io.murmur.client.internal.telemetry.ObserverPair;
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

    /**
     * Returns the calling thread's trace context as a W3C {@code traceparent}, or null if it has none. Queues store it
     * with each message that the thread sends.
     */
    default @Nullable String traceParent() {
        return null;
    }

    /**
     * Called before a {@link QueueWorker} runs its handler. The handler runs, and the observation completes, on the
     * same thread. By default, observes the operation {@code queue_process}.
     *
     * @param traceParent the sender's {@link #traceParent}, or null if it had none
     */
    default Observation onMessage(String cache, @Nullable String traceParent) {
        return onStart("queue_process", cache);
    }

    /** Returns an observer that notifies this observer and then {@code other}. */
    default RequestObserver andThen(RequestObserver other) {
        return both(this, other);
    }

    private static RequestObserver both(RequestObserver first, RequestObserver second) {
        return new ObserverPair(first, second);
    }
}

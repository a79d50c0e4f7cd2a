package io.murmur.simulation;

import org.jspecify.annotations.Nullable;

/**
 * Generates the sequence of requests that a {@link ScriptedClient} sends.
 *
 * @param <C> the type of a request
 * @param <R> the type of its result
 */
interface ClientScript<C, R> {

    /** Returns the next request, or null at the end of the script. */
    @Nullable
    C next();

    /** Returns the delay before the next request. */
    long pauseNanos();

    void onComplete(C call, R result);
}

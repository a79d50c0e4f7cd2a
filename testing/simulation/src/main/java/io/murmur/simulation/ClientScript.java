package io.murmur.simulation;

import java.util.random.RandomGenerator;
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

    /**
     * Returns a short pause, or occasionally the time until the next second, at which all clients continue together.
     */
    static long contendedPauseNanos(long nowNanos, RandomGenerator random) {
        long second = 1_000_000_000;
        return random.nextLong(2_000_000) + (random.nextInt(8) == 0 ? second - nowNanos % second : 0);
    }

    void onComplete(C call, R result);
}

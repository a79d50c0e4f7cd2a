package io.murmur.simulation;

import io.murmur.simulation.Operation.Result;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Generates the sequence of requests that a simulated client sends. */
interface ClientScript {

    /** Returns the next request, or null at the end of the script. */
    @Nullable
    SimulatedCall next();

    /** Returns the delay before the next request. */
    long pauseNanos();

    /** Receives the results of a request, in the order of its targets. */
    void onComplete(SimulatedCall call, List<Result> results);
}

package io.murmur.client.internal.result;

import io.murmur.client.CacheFullException;
import io.murmur.client.ClockDriftException;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.OverloadedException;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.RequestTrace;
import io.murmur.client.StaleRingException;
import io.murmur.client.StorageFailureException;
import io.murmur.client.UnauthorizedException;
import io.murmur.client.UnavailableException;
import io.murmur.protocol.Failure;
import org.jspecify.annotations.Nullable;

/** Converts the failures that nodes report to exceptions. */
public final class Failures {
    private Failures() {}

    /**
     * Converts a wire failure to an exception.
     *
     * @param earlierEffect the effect of earlier attempts; if it is unknown, so is the effect of the whole operation
     */
    public static MurmurException toException(Failure failure, Effect earlierEffect, @Nullable RequestTrace trace) {
        Effect lastEffect = failure.effect() == Failure.Effect.NONE ? Effect.NONE : Effect.UNKNOWN;
        Effect effect = earlierEffect == Effect.UNKNOWN ? earlierEffect : lastEffect;
        String message = failure.message()
                + (effect == lastEffect
                        ? effectSuffix(failure)
                        : "; an earlier attempt of this request may have taken effect");
        if (failure instanceof Failure.Unavailable) {
            return new UnavailableException(message, effect, trace);
        }
        if (failure instanceof Failure.Timeout f) {
            // Zero is reserved for a coordinator that did not respond, which opens the circuit breaker.
            int required = Math.max(1, f.required());
            return new RequestTimeoutException(message, f.acknowledged(), required, effect, trace);
        }
        if (failure instanceof Failure.Overloaded) {
            return new OverloadedException(message, effect, trace);
        }
        if (failure instanceof Failure.ClockDrift) {
            return new ClockDriftException(message, effect, trace);
        }
        if (failure instanceof Failure.StaleRing) {
            return new StaleRingException(message, effect, trace);
        }
        if (failure instanceof Failure.StorageFailed) {
            return new StorageFailureException(message, effect, trace);
        }
        if (failure instanceof Failure.BadRequest) {
            return new InvalidRequestException(message, effect, trace);
        }
        if (failure instanceof Failure.Forbidden) {
            return new UnauthorizedException(message, effect, trace);
        }
        if (failure instanceof Failure.CacheFull) {
            return new CacheFullException(message, effect, trace);
        }
        throw new IllegalStateException("unknown failure type: " + failure);
    }

    /** Returns the text that states the effect, unless the failure's own message makes it clear. */
    private static String effectSuffix(Failure failure) {
        if (failure instanceof Failure.Timeout) {
            return failure.effect() == Failure.Effect.NONE ? "; the request had no effect" : "";
        }
        return failure.effect() == Failure.Effect.NONE ? "" : "; the request may have taken effect";
    }
}

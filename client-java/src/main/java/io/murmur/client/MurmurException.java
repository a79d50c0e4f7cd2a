package io.murmur.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The failure of an operation. A failed write either had no effect ({@link Effect#NONE}) or has an unknown outcome
 * ({@link Effect#UNKNOWN}).
 */
public abstract sealed class MurmurException extends RuntimeException
        permits AuthenticationException,
                BatchException,
                CacheFullException,
                CircuitOpenException,
                ClockDriftException,
                ConnectionException,
                InvalidRequestException,
                OverloadedException,
                RequestTimeoutException,
                StaleRingException,
                StorageFailureException,
                UnauthorizedException,
                UnavailableException {

    private static final long serialVersionUID = 1L;

    /** Whether a failed write may have been applied. */
    public enum Effect {
        /** The write was not applied, and never will be. */
        NONE,
        /** The write may have been applied, or may still be. A later read may or may not see it. */
        UNKNOWN
    }

    private final Effect effect;

    private final transient @Nullable RequestTrace trace;

    MurmurException(String message, Effect effect, @Nullable RequestTrace trace) {
        super(message);
        this.effect = effect;
        this.trace = trace;
    }

    /** Returns whether a failed write may have been applied. A failed read never has an effect. */
    public final Effect effect() {
        return effect;
    }

    /**
     * Returns the trace, if one {@linkplain RequestOptions#traced was requested}. Empty if the coordinator did not
     * reply, or rejected the request before it contacted a replica.
     */
    public final Optional<RequestTrace> trace() {
        return Optional.ofNullable(trace);
    }

    /**
     * Returns whether a retry may succeed. False for invalid requests, and for authentication and permission errors.
     */
    public final boolean isTransient() {
        if (this instanceof BatchException batch) {
            return batch.hasOnlyTransientFailures();
        }
        return !(this instanceof InvalidRequestException
                || this instanceof UnauthorizedException
                || this instanceof AuthenticationException);
    }
}

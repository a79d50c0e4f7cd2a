package io.murmur.client;

import io.murmur.protocol.Failure;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The failure of an operation. A failed write either had no effect ({@link Effect#NONE}) or has an unknown outcome
 * ({@link Effect#UNKNOWN}).
 */
public abstract sealed class MurmurException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** Whether a failed write may have been applied. */
    public enum Effect {
        /** The write was not applied, and never will be. */
        NONE,
        /** The write may have been applied, or may still be. A later read may or may not see it. */
        UNKNOWN
    }

    private final Failure.Effect effect;

    private transient @Nullable CallTrace trace;

    private MurmurException(String message, Failure.Effect effect) {
        super(message);
        this.effect = effect;
    }

    /** Returns whether a failed write may have been applied. A failed read never has an effect. */
    public final Effect effect() {
        return effect == Failure.Effect.NONE ? Effect.NONE : Effect.UNKNOWN;
    }

    /**
     * Returns the trace, if one {@linkplain CallOptions#withTrace was requested}. Empty if the coordinator did not
     * reply, or rejected the request before it contacted a replica.
     */
    public final Optional<CallTrace> trace() {
        return Optional.ofNullable(trace);
    }

    /**
     * Returns whether a retry may succeed. False for invalid requests, and for authentication and permission errors.
     */
    public final boolean isTransient() {
        return !(this instanceof BadRequest || this instanceof Forbidden || this instanceof NotAuthenticated);
    }

    /** Attaches a trace and returns this exception. */
    final MurmurException withTrace(@Nullable CallTrace newTrace) {
        trace = newTrace;
        return this;
    }

    /**
     * Converts a wire failure to an exception.
     *
     * @param earlierEffect the effect of earlier attempts; if it is unknown, so is the effect of the whole operation
     */
    static MurmurException of(Failure failure, Failure.Effect earlierEffect) {
        Failure.Effect effect = earlierEffect == Failure.Effect.UNKNOWN ? earlierEffect : failure.effect();
        String message = failure.message()
                + (effect == failure.effect() ? "" : "; an earlier attempt of this call may have taken effect");
        if (failure instanceof Failure.Unavailable) {
            return new Unavailable(message, effect);
        }
        if (failure instanceof Failure.Timeout f) {
            return new Timeout(message, f.acknowledged(), f.required(), effect);
        }
        if (failure instanceof Failure.Overloaded) {
            return new Overloaded(message, effect);
        }
        if (failure instanceof Failure.ClockDrift) {
            return new ClockDrift(message, effect);
        }
        if (failure instanceof Failure.StaleRing) {
            return new StaleRing(message, effect);
        }
        if (failure instanceof Failure.StorageFailed) {
            return new StorageFailed(message, effect);
        }
        if (failure instanceof Failure.BadRequest) {
            return new BadRequest(message, effect);
        }
        if (failure instanceof Failure.Forbidden) {
            return new Forbidden(message, effect);
        }
        if (failure instanceof Failure.CacheFull) {
            return new CacheFull(message, effect);
        }
        throw new IllegalStateException("unknown failure type: " + failure);
    }

    /** Too few replicas are alive for the consistency level, so the coordinator did not send the request to any. */
    public static final class Unavailable extends MurmurException {
        private static final long serialVersionUID = 1L;

        Unavailable(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The coordinator, or too many of the replicas, did not respond in time. */
    public static final class Timeout extends MurmurException {
        private static final long serialVersionUID = 1L;

        private final int acknowledged;
        private final int required;

        Timeout(String message, int acknowledged, int required, Failure.Effect effect) {
            super(message, effect);
            this.acknowledged = acknowledged;
            this.required = required;
        }

        /** Returns the number of replicas that are known to have responded. */
        public int acknowledged() {
            return acknowledged;
        }

        /** Returns the number of replicas that the level required, or 0 if the coordinator did not respond. */
        public int required() {
            return required;
        }
    }

    /** A node or this client rejected the request without processing it, because too much work is queued. */
    public static final class Overloaded extends MurmurException {
        private static final long serialVersionUID = 1L;

        Overloaded(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The nodes' clocks are too far apart. */
    public static final class ClockDrift extends MurmurException {
        private static final long serialVersionUID = 1L;

        ClockDrift(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The key's replicas changed while the request was in flight. */
    public static final class StaleRing extends MurmurException {
        private static final long serialVersionUID = 1L;

        StaleRing(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The cache has reached its size limit, and its eviction policy cannot free enough space. */
    public static final class CacheFull extends MurmurException {
        private static final long serialVersionUID = 1L;

        CacheFull(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** Replicas could not read from or write to their storage. */
    public static final class StorageFailed extends MurmurException {
        private static final long serialVersionUID = 1L;

        StorageFailed(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The request is invalid, so retrying it will not help. */
    public static final class BadRequest extends MurmurException {
        private static final long serialVersionUID = 1L;

        BadRequest(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The user lacks the permission for this operation on this cache. */
    public static final class Forbidden extends MurmurException {
        private static final long serialVersionUID = 1L;

        Forbidden(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The client's credentials are missing or wrong. */
    public static final class NotAuthenticated extends MurmurException {
        private static final long serialVersionUID = 1L;

        NotAuthenticated(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /**
     * A {@link LoadingCache} did not send the request, because its circuit breaker is open after a recent failure to
     * reach the cluster.
     */
    public static final class Skipped extends MurmurException {
        private static final long serialVersionUID = 1L;

        Skipped(String message) {
            super(message, Failure.Effect.NONE);
        }
    }

    /** No node could be reached, or the connection was lost before the reply arrived. */
    public static final class ConnectionLost extends MurmurException {
        private static final long serialVersionUID = 1L;

        ConnectionLost(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }
}

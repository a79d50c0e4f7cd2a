package io.murmur.client;

import io.murmur.protocol.Failure;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Failure of a call. A write has three outcomes: done, not done ({@link Effect#NONE}), and unknown ({@link Effect#UNKNOWN}). */
public abstract sealed class MurmurException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** What is known of a failed write. */
    public enum Effect {
        /** It has had none, and will have none. */
        NONE,
        /** It may have taken effect, or may do so yet: a later read may or may not see it. */
        UNKNOWN
    }

    private final Failure.Effect effect;

    private transient @Nullable CallTrace trace;

    private MurmurException(String message, Failure.Effect effect) {
        super(message);
        this.effect = effect;
    }

    /** What is known of a failed write. A failed read has no effect in any case. */
    public final Effect effect() {
        return effect == Failure.Effect.NONE ? Effect.NONE : Effect.UNKNOWN;
    }

    /**
     * How it came to this, when that {@linkplain CallOptions#withTrace was asked for}; empty when a coordinator did not answer at all, or
     * refused the call before it turned to any owner.
     */
    public final Optional<CallTrace> trace() {
        return Optional.ofNullable(trace);
    }

    /** Returns whether the same call may succeed later: it is not wrong, and its caller has the right to it. */
    public final boolean isTransient() {
        return !(this instanceof BadRequest || this instanceof Forbidden || this instanceof NotAuthenticated);
    }

    /** The same failure. */
    final MurmurException with(@Nullable CallTrace itsTrace) {
        trace = itsTrace;
        return this;
    }

    /**
     * @param soFar what is known of earlier attempts: when one of them may have had an effect, the last one's failure cannot take it back
     */
    static MurmurException of(Failure failure, Failure.Effect soFar) {
        Failure.Effect effect = soFar == Failure.Effect.UNKNOWN ? soFar : failure.effect();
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
        throw new IllegalStateException("unexpected: " + failure);
    }

    /** Too few owners are alive for the level; nothing was sent. */
    public static final class Unavailable extends MurmurException {
        private static final long serialVersionUID = 1L;

        Unavailable(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** Too few owners, or no coordinator at all, answered in time. */
    public static final class Timeout extends MurmurException {
        private static final long serialVersionUID = 1L;

        private final int acknowledged;
        private final int required;

        Timeout(String message, int acknowledged, int required, Failure.Effect effect) {
            super(message, effect);
            this.acknowledged = acknowledged;
            this.required = required;
        }

        /** Owners that had answered, as far as is known. */
        public int acknowledged() {
            return acknowledged;
        }

        /** Owners that the level asked for; 0 when the coordinator itself did not answer. */
        public int required() {
            return required;
        }
    }

    /** Refused before any work, by a node or by this client, because too much is waiting. */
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

    /** The owners moved while the call was on its way. */
    public static final class StaleRing extends MurmurException {
        private static final long serialVersionUID = 1L;

        StaleRing(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The cache is past its budget, and may not evict enough. */
    public static final class CacheFull extends MurmurException {
        private static final long serialVersionUID = 1L;

        CacheFull(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** Owners could not store or read. */
    public static final class StorageFailed extends MurmurException {
        private static final long serialVersionUID = 1L;

        StorageFailed(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The call itself is wrong. */
    public static final class BadRequest extends MurmurException {
        private static final long serialVersionUID = 1L;

        BadRequest(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** This client's user may not do this to this cache. */
    public static final class Forbidden extends MurmurException {
        private static final long serialVersionUID = 1L;

        Forbidden(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The nodes do not let this client in: it shows no user and password and no token, or wrong ones. */
    public static final class NotAuthenticated extends MurmurException {
        private static final long serialVersionUID = 1L;

        NotAuthenticated(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }

    /** The call was not made, since the cluster did not answer another one a moment ago. Of a {@link LoadingCache}. */
    public static final class Skipped extends MurmurException {
        private static final long serialVersionUID = 1L;

        Skipped(String message) {
            super(message, Failure.Effect.NONE);
        }
    }

    /** No node could be reached, or the connection broke before the answer. */
    public static final class ConnectionLost extends MurmurException {
        private static final long serialVersionUID = 1L;

        ConnectionLost(String message, Failure.Effect effect) {
            super(message, effect);
        }
    }
}

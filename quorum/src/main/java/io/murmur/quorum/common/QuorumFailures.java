package io.murmur.quorum.common;

import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import org.jspecify.annotations.Nullable;

/** Creates and classifies the failures that replicas and coordinators report. */
public final class QuorumFailures {

    private QuorumFailures() {}

    /** The refusal that tells more: of a ring that has moved on, since another round may then do; else the latest. */
    public static Failure telling(@Nullable Failure former, Failure latest) {
        return former instanceof Failure.StaleRing ? former : latest;
    }

    /** The failure of a call that has had no effect, whatever an owner's failure would mean by itself. */
    public static Failure withoutEffect(Failure failure) {
        return switch (failure) {
            case Failure.StorageFailed f -> new Failure.StorageFailed(f.detail(), Effect.NONE);
            case Failure.ClockDrift f -> new Failure.ClockDrift(f.millisTooFarAhead(), Effect.NONE);
            case Failure.StaleRing f -> new Failure.StaleRing(f.epoch(), Effect.NONE);
            case Failure.Timeout f -> new Failure.Timeout(f.acknowledged(), f.required(), Effect.NONE);
            case Failure.Overloaded f -> f;
            case Failure.BadRequest f -> f;
            case Failure.Forbidden f -> f;
            case Failure.CacheFull f -> f;
            case Failure.Unavailable f -> f;
        };
    }

    /**
     * The failure of a call that may have had an effect: an owner's own word, if it is not that of a harmless refusal.
     *
     * @param failure an owner's, or null when there is none
     * @param timeout what is known of the whole call
     */
    public static Failure withUnknownEffect(@Nullable Failure failure, Failure timeout) {
        return switch (failure) {
            case null -> timeout;
            case Failure.ClockDrift f -> new Failure.ClockDrift(f.millisTooFarAhead(), Effect.UNKNOWN);
            case Failure.StaleRing f -> new Failure.StaleRing(f.epoch(), Effect.UNKNOWN);
            case Failure.StorageFailed f -> new Failure.StorageFailed(f.detail(), Effect.UNKNOWN);
            // Some owners may have taken it, so it is not the harmless refusal that these names promise.
            case Failure.Overloaded f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.BadRequest f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.Forbidden f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.CacheFull f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.Unavailable ignored -> timeout;
            case Failure.Timeout ignored -> timeout;
        };
    }

    /**
     * Whether an owner that refused a cell in this way is to be brought it later, by a hint. A version too far ahead of its clock is not to
     * reach it by a side door, and a node that does not know the cache will not learn of it by being told again.
     */
    public static boolean mayBeTakenLater(Failure refusal) {
        return switch (refusal) {
            case Failure.Overloaded ignored -> true;
            case Failure.StorageFailed ignored -> true;
            case Failure.StaleRing ignored -> true;
            case Failure.Timeout ignored -> true;
            case Failure.Unavailable ignored -> true;
            case Failure.ClockDrift ignored -> false;
            case Failure.BadRequest ignored -> false;
            case Failure.Forbidden ignored -> false;
            case Failure.CacheFull ignored -> false;
        };
    }

    /** Returns the failure for a request that names a cache that does not exist. */
    public static Failure unknownCache(String name) {
        return new Failure.BadRequest(
                "there is no cache '" + name + "'; make it with './murmur cache create " + name + "'");
    }
}

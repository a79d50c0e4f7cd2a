package io.murmur.quorum.common;

import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.spi.Storage.StorageFault;
import org.jspecify.annotations.Nullable;

/** Creates and classifies the failures that replicas and coordinators report. */
public final class QuorumFailures {

    private QuorumFailures() {}

    /**
     * Chooses which of two replica failures to report. Keeps an earlier stale-ring failure, because a retry with a
     * newer ring may succeed; otherwise returns the latest failure.
     */
    public static Failure mostRelevant(@Nullable Failure previous, Failure latest) {
        return previous instanceof Failure.StaleRing ? previous : latest;
    }

    /** Converts a replica's failure into the failure of an operation that is known to have had no effect. */
    public static Failure withoutEffect(Failure failure) {
        return switch (failure) {
            case Failure.StorageFailed f -> new Failure.StorageFailed(f.detail(), Effect.NONE);
            case Failure.ClockDrift f -> new Failure.ClockDrift(f.millisTooFarAhead(), Effect.NONE);
            case Failure.StaleRing f -> new Failure.StaleRing(f.epoch(), Effect.NONE);
            case Failure.Timeout f -> f.withEffect(Effect.NONE);

            case Failure.Superseded f -> new Failure.Superseded(f.version(), Effect.NONE);
            // The other failure types always mean that nothing has changed.
            default -> failure;
        };
    }

    /**
     * Converts a replica's failure into the failure of an operation that may have taken effect.
     *
     * @param failure the replica's failure, or null if none was reported
     * @param timeout the result if {@code failure} gives no more specific cause
     */
    public static Failure withUnknownEffect(@Nullable Failure failure, Failure timeout) {
        return switch (failure) {
            case null -> timeout;
            case Failure.ClockDrift f -> new Failure.ClockDrift(f.millisTooFarAhead(), Effect.UNKNOWN);
            case Failure.StaleRing f -> new Failure.StaleRing(f.epoch(), Effect.UNKNOWN);
            case Failure.StorageFailed f -> new Failure.StorageFailed(f.detail(), Effect.UNKNOWN);
            // These types guarantee that nothing changed, but other replicas may have stored the write.
            case Failure.Overloaded f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.BadRequest f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.Forbidden f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.CacheFull f -> new Failure.StorageFailed(f.message(), Effect.UNKNOWN);
            case Failure.Unavailable ignored -> timeout;
            case Failure.Timeout ignored -> timeout;
            // Do not return Superseded: the client would retry under a new id, and could apply the operation twice.
            case Failure.Superseded ignored -> timeout;
        };
    }

    /**
     * Returns whether a replica that rejected a cell with this failure should get a hint. A hint must not bypass the
     * clock drift check, and cannot help a node that does not know the cache.
     */
    public static boolean shouldHint(Failure rejection) {
        return switch (rejection) {
            case Failure.Overloaded ignored -> true;
            case Failure.StorageFailed ignored -> true;
            case Failure.StaleRing ignored -> true;
            case Failure.Timeout ignored -> true;
            case Failure.Unavailable ignored -> true;
            case Failure.ClockDrift ignored -> false;
            case Failure.BadRequest ignored -> false;
            case Failure.Forbidden ignored -> false;
            case Failure.CacheFull ignored -> false;
            case Failure.Superseded ignored -> false;
        };
    }

    /** Returns the failure for a request that names a cache that does not exist. */
    public static Failure unknownCache(String name) {
        return new Failure.BadRequest("there is no cache '" + name
                + "'; create it with MurmurClient.createCache or './murmur cache create " + name + "'");
    }

    /** Returns the failure of a request that a replica's storage has rejected. */
    public static Failure ofStorage(StorageFault fault, String detail, Effect effect) {
        return switch (fault) {
            case OVERLOADED -> new Failure.Overloaded("replica storage: " + detail);
            case DISK_FULL, DAMAGED, STOPPED -> new Failure.StorageFailed(detail, effect);
        };
    }
}

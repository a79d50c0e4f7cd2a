package io.murmur.redis.resp;

import io.murmur.protocol.Failure;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts cluster failures to Redis error replies.
 *
 * <p>Redis' error codes are used where the meaning matches. {@code CLUSTERDOWN} and {@code TRYAGAIN} imply that the
 * command had no effect, and many clients retry them automatically. They are therefore replaced by {@code PARTIAL} if
 * the command may have changed data.
 */
public final class ClusterErrors {

    /** Codes that occur both with and without an effect, so that the message must say which. */
    private static final Set<String> AMBIGUOUS_CODES = Set.of("TIMEOUT", "CLOCKDRIFT", "IOERR");

    private static final String NO_EFFECT_SUFFIX = "; the command had no effect";
    private static final String PARTIAL_SUFFIX = "; the command was partially applied";
    private static final String UNKNOWN_OUTCOME_SUFFIX = "; the outcome is unknown";

    /** The starts of the errors that have no suffix. The code alone could be that of a script's own error. */
    private static final List<String> RETRYABLE_PREFIXES =
            List.of("CLUSTERDOWN unavailable:", "CLUSTERDOWN cache '", "TRYAGAIN overloaded:", "TRYAGAIN stale ring:");

    private ClusterErrors() {}

    /**
     * Returns the error text for a failure.
     *
     * @param hasChanged whether an earlier step of the command has changed data
     */
    static String of(Failure failure, boolean hasChanged) {
        return of(failure, failure.message(), hasChanged);
    }

    private static String of(Failure failure, String message, boolean hasChanged) {
        String code = code(failure);
        boolean isRetryable = code.equals("CLUSTERDOWN") || code.equals("TRYAGAIN");
        boolean mayHaveEffect = hasChanged || isOutcomeUnknown(failure);
        return (isRetryable && mayHaveEffect ? "PARTIAL" : code)
                + " " + message
                + (!mayHaveEffect && AMBIGUOUS_CODES.contains(code) ? NO_EFFECT_SUFFIX : "")
                + (hasChanged ? PARTIAL_SUFFIX : "")
                + (isOutcomeUnknown(failure) ? UNKNOWN_OUTCOME_SUFFIX : "");
    }

    /**
     * Returns the error reply for a failure.
     *
     * @param hasChanged whether an earlier step of the command has changed data
     */
    public static Reply.Failed reply(Failure failure, boolean hasChanged) {
        boolean mayBeLocalFailure = failure instanceof Failure.Unavailable
                || failure instanceof Failure.Timeout
                || failure instanceof Failure.ClockDrift
                || failure instanceof Failure.StorageFailed;
        return new Reply.Failed(
                of(failure, hasChanged), mayBeLocalFailure && !hasChanged && !isOutcomeUnknown(failure));
    }

    /**
     * Returns the error reply for a failed operation that needs a majority.
     *
     * @param advice what else the client can do if too few replicas are alive, or null if nothing helps
     */
    public static Reply.Failed majorityReply(Failure failure, boolean hasChanged, @Nullable String advice) {
        if (!(failure instanceof Failure.Unavailable unavailable)) {
            return reply(failure, hasChanged);
        }
        return new Reply.Failed(of(failure, unavailable.message(advice), hasChanged), !hasChanged);
    }

    public static boolean isOutcomeUnknown(Failure failure) {
        return failure.effect() == Failure.Effect.UNKNOWN;
    }

    /** Returns whether a reply reports a failure that may have taken effect. */
    public static boolean isOutcomeUnknown(Reply reply) {
        return reply instanceof Reply.Failed failed && failed.text().endsWith(UNKNOWN_OUTCOME_SUFFIX);
    }

    /** Returns whether a reply reports a failure that had no effect and may soon pass. */
    public static boolean isTransientWithoutEffect(Reply reply) {
        return reply instanceof Reply.Failed failed
                && Stream.of("TIMEOUT ", "CLUSTERDOWN ", "TRYAGAIN ").anyMatch(failed.text()::startsWith)
                && !failed.text().endsWith("partially applied")
                && !isOutcomeUnknown(reply);
    }

    /** Returns whether a command has failed because of a fault in the cluster, and would have succeeded in Redis. */
    public static boolean isClusterFault(Reply reply) {
        return reply instanceof Reply.Failed failed
                && !failed.text().startsWith("ERR ")
                && (RETRYABLE_PREFIXES.stream().anyMatch(failed.text()::startsWith)
                        || Stream.of(NO_EFFECT_SUFFIX, PARTIAL_SUFFIX, UNKNOWN_OUTCOME_SUFFIX)
                                .anyMatch(failed.text()::endsWith));
    }

    private static String code(Failure failure) {
        return switch (failure) {
            case Failure.Unavailable ignored -> "CLUSTERDOWN";
            case Failure.Timeout ignored -> "TIMEOUT";
            case Failure.Overloaded ignored -> "TRYAGAIN";
            case Failure.ClockDrift ignored -> "CLOCKDRIFT";
            case Failure.StaleRing stale -> isOutcomeUnknown(stale) ? "STALERING" : "TRYAGAIN";
            case Failure.StorageFailed ignored -> "IOERR";
            case Failure.BadRequest ignored -> "ERR";
            case Failure.Forbidden ignored -> "NOPERM";
            case Failure.CacheFull ignored -> "OOM";
            case Failure.Superseded ignored -> "ERR";
        };
    }
}

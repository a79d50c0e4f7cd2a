package io.murmur.quorum.write;

import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Combines the partial results of clearing a cache. The clear succeeds if every part does; after a partial success its
 * outcome is unknown. If the other parts are only superseded, the result lists their partitions. Not thread-safe.
 */
public final class ClearResult {

    /** The result of a part that has none of the requested partitions. */
    static final Result NOTHING_CLEARED = new Failed(new Failure.BadRequest("nothing was cleared"));

    private final Consumer<Result> callback;
    private final SortedSet<Integer> supersededPartitions = new TreeSet<>();
    private Version superseding = Version.ZERO;
    private int pendingParts;
    private @Nullable Written weakest;
    private @Nullable Failure failure;
    private boolean mayHaveChanged;

    /**
     * Creates a collector for the partial results of one clear.
     *
     * @param parts the number of results to expect; if 0, the callback is never called
     * @param callback receives the combined result after the last part
     */
    public ClearResult(int parts, Consumer<Result> callback) {
        this.pendingParts = parts;
        this.callback = callback;
    }

    /** Adds the result of one partition. */
    void add(int partition, Result part) {
        if (ClientReply.isSuperseded(part)) {
            supersededPartitions.add(partition);
        }
        add(part);
    }

    /** Adds a part's result: {@link Written} or {@link Failed}. */
    public void add(Result part) {
        if (part instanceof Written written) {
            mayHaveChanged = true;
            weakest = weakest == null ? written : weakest(weakest, written);
        } else if (part instanceof Failed failed && failed.failure() instanceof Failure.Superseded superseded) {
            mayHaveChanged = true;
            supersededPartitions.addAll(superseded.partitions());
            superseding = superseded.version().isAfter(superseding) ? superseded.version() : superseding;
        } else if (part instanceof Failed failed && !part.equals(NOTHING_CLEARED)) {
            mayHaveChanged |= failed.failure().effect() == Failure.Effect.UNKNOWN;
            failure = failure == null || failure.effect() == Failure.Effect.NONE ? failed.failure() : failure;
        }
        if (--pendingParts == 0) {
            callback.accept(result());
        }
    }

    /** Combines two results. Uses the lower version, because only cells below it are cleared everywhere. */
    private static Written weakest(Written one, Written other) {
        Version version = one.version().isAfter(other.version()) ? other.version() : one.version();
        return new Written(
                version,
                Math.min(one.acknowledged(), other.acknowledged()),
                Math.max(one.required(), other.required()),
                0);
    }

    private Result result() {
        if (failure == null && !supersededPartitions.isEmpty()) {
            return new Failed(
                    new Failure.Superseded(superseding, Failure.Effect.UNKNOWN, List.copyOf(supersededPartitions)));
        }
        if (failure == null) {
            return weakest == null ? NOTHING_CLEARED : weakest;
        }
        boolean isKnown = !mayHaveChanged || failure.effect() == Failure.Effect.UNKNOWN;
        return new Failed(isKnown ? failure : partialFailure(failure));
    }

    private static Failure partialFailure(Failure failure) {
        Failure.Timeout timeout = switch (failure) {
            case Failure.Unavailable f -> new Failure.Timeout(f.alive(), f.required(), Failure.Effect.NONE);
            case Failure.Timeout f -> f;
            default -> Failure.Timeout.of(Failure.Timeout.Cause.UNSPECIFIED);
        };
        return QuorumFailures.withUnknownEffect(failure, timeout.withEffect(Failure.Effect.UNKNOWN));
    }
}

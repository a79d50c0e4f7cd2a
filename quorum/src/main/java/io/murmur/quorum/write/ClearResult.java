package io.murmur.quorum.write;

import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Result of clearing a cache, put together from those of its parts: it is cleared when every part is. When some are and others are not, the outcome
 * is unknown. Used by one thread.
 */
public final class ClearResult {

    private final Consumer<Result> then;
    private int missing;
    private @Nullable Written least;
    private @Nullable Failure failure;
    private boolean mayHaveChanged;

    /**
     * @param parts that are to be added; with none there is nothing to clear, and nobody is told
     * @param then told once, with the last part
     */
    public ClearResult(int parts, Consumer<Result> then) {
        this.missing = parts;
        this.then = then;
    }

    /** Adds a part's result: {@link Written} or {@link Failed}. */
    public void add(Result part) {
        if (part instanceof Written written) {
            mayHaveChanged = true;
            least = least == null ? written : least(least, written);
        } else if (part instanceof Failed failed) {
            mayHaveChanged |= failed.failure().effect() == Failure.Effect.UNKNOWN;
            failure = failure == null || failure.effect() == Failure.Effect.NONE ? failed.failure() : failure;
        }
        if (--missing == 0) {
            then.accept(result());
        }
    }

    /** All that is older than the least of the versions is gone. */
    private static Written least(Written one, Written other) {
        Version version = one.version().isAfter(other.version()) ? other.version() : one.version();
        return new Written(
                version,
                Math.min(one.acknowledged(), other.acknowledged()),
                Math.max(one.required(), other.required()),
                0);
    }

    private Result result() {
        if (failure == null) {
            return least == null ? new Failed(new Failure.BadRequest("nothing was cleared")) : least;
        }
        boolean isKnown = !mayHaveChanged || failure.effect() == Failure.Effect.UNKNOWN;
        return new Failed(isKnown ? failure : inPart(failure));
    }

    private static Failure inPart(Failure failure) {
        return failure instanceof Failure.Unavailable few
                ? new Failure.Timeout(few.alive(), few.required(), Failure.Effect.UNKNOWN)
                : QuorumFailures.withUnknownEffect(failure, new Failure.Timeout(0, 1, Failure.Effect.UNKNOWN));
    }
}

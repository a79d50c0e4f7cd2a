package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.DamagedCollectionException;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.protocol.Failure;
import io.murmur.quorum.common.QuorumFailures;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries a {@link Failure} through a chain of futures. Has no stack trace. */
final class PageException extends RuntimeException {

    private static final Logger LOG = LoggerFactory.getLogger(PageException.class);

    private final transient Failure failure;

    PageException(Failure failure) {
        super(failure.message(), null, false, false);
        this.failure = failure;
    }

    static PageException missing(Key key, PageName name) {
        return new PageException(new Failure.StorageFailed(
                "page " + name.number() + " of the collection '" + key + "' is missing or damaged; run 'murmur repair',"
                        + " and if the error remains, restore or delete the key",
                Failure.Effect.NONE));
    }

    /** Returns the exception that has failed a future. */
    static RuntimeException unwrap(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        return cause instanceof RuntimeException exception ? exception : new IllegalStateException(cause);
    }

    /**
     * Returns the failure to report for an exception. The failure states that the request had no effect, because only a
     * committed root makes pages visible.
     */
    static Failure failureOf(Throwable thrown) {
        RuntimeException cause = unwrap(thrown);
        if (cause instanceof CancellationException) {
            return Failure.Timeout.of(Failure.Timeout.Cause.PAGES);
        }
        if (cause instanceof PageException exception) {
            return QuorumFailures.withoutEffect(exception.failure);
        }
        if (cause instanceof DamagedCollectionException) {
            return new Failure.StorageFailed(String.valueOf(cause.getMessage()), Failure.Effect.NONE);
        }
        LOG.error("an operation on a collection threw an exception", thrown);
        return new Failure.StorageFailed("internal error (" + cause + "); see the node's log", Failure.Effect.NONE);
    }
}

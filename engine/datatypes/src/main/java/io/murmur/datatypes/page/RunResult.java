package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.MissingPages;
import io.murmur.model.Key;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The result of one run of a function, which determines what the {@link AtomicExecutor} does next. Only the writes of
 * a {@link Commit} take effect.
 *
 * @param <R> the type of the result returned to the caller
 */
public sealed interface RunResult<R> {
    /** Commits the writes, and returns {@code result} to the caller. */
    record Commit<R>(R result) implements RunResult<R> {}

    /** Repeats the run when pages have been fetched. */
    record NeedPages<R>(MissingPages missing) implements RunResult<R> {}

    /** Repeats the run when a key is locked. */
    record NeedKey<R>(Key key) implements RunResult<R> {}

    /** Repeats the run on a worker thread. */
    record NeedWorker<R>() implements RunResult<R> {}

    /**
     * Releases the keys, starts {@code work} on the caller's event loop, and submits the request again when that has
     * completed. The work starts only if the values that the run has read were committed.
     */
    record Restart<R>(Supplier<CompletableFuture<?>> work) implements RunResult<R> {}

    /** Fails the request without effect, unless the run has read values that turn out to be stale. */
    record Fail<R>(RuntimeException cause) implements RunResult<R> {}

    /** Returns the result of a run that has thrown an exception. */
    @SuppressWarnings("unchecked") // Only a Commit contains a value of type R.
    static <R> RunResult<R> of(RuntimeException thrown) {
        return switch (thrown) {
            case RunEnded ended -> (RunResult<R>) ended.result();
            case MissingPages missing -> new NeedPages<>(missing);
            default -> new Fail<>(thrown);
        };
    }

    /** Returns an exception that ends the current run with this result, which must not be a {@link Commit}. */
    default RuntimeException toException() {
        return new RunEnded(this);
    }
}

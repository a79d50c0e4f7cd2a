package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.MissingPages;
import io.murmur.model.Key;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The reason why a run has ended early, which determines what the {@link AtomicExecutor} does next. A run is one call
 * of the function of an atomic operation or a transaction. The writes of a run that ends early have no effect.
 */
public sealed interface RunResult {

    /** Repeats the run when pages have been fetched. */
    record NeedPages(MissingPages missing) implements RunResult {}

    /** Repeats the run when a key is locked. */
    record NeedKey(Key key) implements RunResult {}

    /**
     * Starts {@code work} on the caller's event loop while the transaction's keys stay locked. Then also locks the keys
     * that the work returns, and repeats the run. Only for an
     * {@linkplain TransactionRun.Task#isInteractive interactive} task.
     */
    record Pause(Supplier<CompletableFuture<List<Key>>> work) implements RunResult {}

    /** Repeats the run on a worker thread. */
    record NeedWorker() implements RunResult {}

    /**
     * Releases the keys, starts {@code work} on the caller's event loop, and submits the request again when that has
     * completed. The work starts only if the values that the run has read were committed.
     */
    record Restart(Supplier<CompletableFuture<?>> work) implements RunResult {}

    /** Fails the request without effect, unless the run has read values that turn out to be stale. */
    record Fail(RuntimeException cause) implements RunResult {}

    /** Returns the result of a run that has thrown an exception. */
    static RunResult of(RuntimeException thrown) {
        return switch (thrown) {
            case RunEnded ended -> ended.result();
            case MissingPages missing -> new NeedPages(missing);
            default -> new Fail(thrown);
        };
    }

    /** Returns an exception that ends the current run with this result. */
    default RuntimeException toException() {
        return new RunEnded(this);
    }
}

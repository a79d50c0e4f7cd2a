package io.murmur.redis.keyspace;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.RunResult;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.model.Consistency;
import io.murmur.protocol.Failure;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandWorkerPool;
import io.murmur.redis.session.Levels;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies a function to cells that have been read, and fetches pages until it completes. The function sees a snapshot,
 * because pages are immutable. If it uses many pages, it moves to a worker thread and waits for them there. The number
 * of workers thus limits how many large reads occupy memory concurrently.
 *
 * @param <T> the type that holds the cells
 * @param <R> the result type
 */
final class PagedRead<T extends @Nullable Object, R> {

    /** Maximum number of pages in one fetch of a read that stays on the event loop. */
    private static final int MAX_FETCH_ON_LOOP = 128;

    /** Reads the cells at the read level of a command. */
    interface Source<T extends @Nullable Object> {
        void read(CommandCall call, Consumer<T> callback);
    }

    private final ClusterKeyspace keyspace;
    private final CommandCall call;
    private final AtomicExecutor operation;
    private final Source<T> source;
    private final Function<T, R> reader;
    private final Consumer<R> callback;
    private boolean hasReread;

    PagedRead(
            ClusterKeyspace keyspace, CommandCall call, Source<T> source, Function<T, R> reader, Consumer<R> callback) {
        this.keyspace = keyspace;
        this.call = call;
        this.operation = keyspace.newOperation(call);
        this.source = source;
        this.reader = reader;
        this.callback = callback;
    }

    void start() {
        source.read(call, this::runOnLoop);
    }

    private void runOnLoop(T cells) {
        call.usePages(operation);
        operation.startRead(false);
        R result;
        try {
            result = reader.apply(cells);
        } catch (RuntimeException e) {
            switch (RunResult.of(e)) {
                case RunResult.NeedWorker ignored -> moveToWorker(cells);
                case RunResult.NeedPages need -> fetch(need.missing(), cells);
                default -> {
                    operation.unpin();
                    throw e;
                }
            }
            return;
        }
        operation.unpin();
        callback.accept(result);
    }

    private void fetch(MissingPages missing, T cells) {
        if (missing.names().size() > MAX_FETCH_ON_LOOP) {
            moveToWorker(cells);
            return;
        }
        operation.fetch(
                missing,
                keyspace.fetchDeadline(),
                failure -> call.runStep(failure == null ? () -> runOnLoop(cells) : () -> onFetchFailed(failure)));
    }

    private void moveToWorker(T cells) {
        operation.unpin();
        operation.startRead(true);
        CommandWorkerPool.submit(
                call,
                () -> {
                    try {
                        return runOnWorker(cells);
                    } finally {
                        operation.unpin();
                    }
                },
                Runnable::run);
    }

    /** Runs the function until it has all its pages, and returns the next step for the event loop. */
    private Runnable runOnWorker(T cells) {
        while (true) {
            try {
                R result = reader.apply(cells);
                return () -> callback.accept(result);
            } catch (MissingPages missing) {
                Failure failure = keyspace.awaitPages(call, operation, missing);
                if (failure != null) {
                    return () -> onFetchFailed(failure);
                }
            }
        }
    }

    private void onFetchFailed(Failure failure) {
        operation.unpin();
        if (failure instanceof Failure.StorageFailed && !hasReread) {
            // A lagging replica may have returned a root whose pages have been deleted since.
            hasReread = true;
            source.read(
                    call.child(call.cache(), new Levels(Consistency.QUORUM, null, null), call::reply), this::runOnLoop);
        } else {
            ClusterKeyspace.fail(call, failure);
        }
    }
}

package io.murmur.redis.keyspace;

import io.murmur.datatypes.store.PageOperation;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.model.Level;
import io.murmur.protocol.Failure;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandWorkerPool;
import io.murmur.redis.session.Levels;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies a function to cells that have been read, and fetches pages until it completes. The function sees a snapshot,
 * because pages are immutable. It moves to a worker thread if it uses many pages.
 *
 * @param <T> the type that holds the cells
 * @param <R> the result type
 */
final class PagedRead<T extends @Nullable Object, R> {

    /** Reads the cells at the read level of a command. */
    interface Source<T extends @Nullable Object> {
        void read(CommandCall call, Consumer<T> callback);
    }

    private final ClusterKeyspace keyspace;
    private final CommandCall call;
    private final PageOperation operation;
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
        call.usePages(new EventLoopPages(operation));
        attempt(cells, this::runOnLoop).run();
    }

    private void runOnWorker(T cells) {
        call.usePages(operation::pages);
        CommandWorkerPool.submit(call, () -> attempt(cells, this::runOnWorker), Runnable::run);
    }

    /** Runs the function, and returns the next step for the event loop. */
    private Runnable attempt(T cells, Consumer<T> rerun) {
        try {
            R result = reader.apply(cells);
            return () -> callback.accept(result);
        } catch (StagedKeyspace.WorkerNeeded e) {
            return () -> runOnWorker(cells);
        } catch (MissingPages missing) {
            return () -> fetch(missing, cells, rerun);
        }
    }

    private void fetch(MissingPages missing, T cells, Consumer<T> rerun) {
        operation.fetch(
                missing,
                keyspace.fetchDeadline(),
                failure -> call.runStep(() -> {
                    if (failure == null) {
                        rerun.accept(cells);
                    } else if (failure instanceof Failure.StorageFailed && !hasReread) {
                        // A lagging replica may have returned a root whose pages have been deleted since.
                        hasReread = true;
                        operation.unpin();
                        source.read(call.child(call.cache(), new Levels(Level.QUORUM, null, null), call::reply), rerun);
                    } else {
                        ClusterKeyspace.fail(call, failure);
                    }
                }));
    }
}

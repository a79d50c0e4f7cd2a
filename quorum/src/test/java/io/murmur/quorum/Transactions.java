package io.murmur.quorum;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.TransactionView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Builds transaction requests for tests. */
public final class Transactions {

    private Transactions() {}

    /** Returns a SERIAL request whose function completes synchronously. */
    public static <R> AtomicRequest<R> of(
            List<Key> keys, long sinceNanos, long deadlineNanos, Function<TransactionView, R> function) {
        return new AtomicRequest.Transaction<>(
                keys,
                Consistency.SERIAL,
                sinceNanos,
                deadlineNanos,
                Requester.UNKNOWN,
                view -> CompletableFuture.completedFuture(function.apply(view)));
    }

    /** Stores a string in a key, and returns the previous value, or null if the key was absent. */
    public static Cell.@Nullable Live put(TransactionView view, Key key, byte[] value) {
        Cell.Live previous = get(view, key);
        view.put(key, new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(value)));
        return previous;
    }

    public static Cell.@Nullable Live get(TransactionView view, Key key) {
        return Cell.visible(view.get(key), view.wallMillis());
    }
}

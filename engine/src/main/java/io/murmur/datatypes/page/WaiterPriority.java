package io.murmur.datatypes.page;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.datatypes.waiting.KeyWaiters.Waiter;
import io.murmur.datatypes.waiting.Supply;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lets blocked commands take an element before any other command does (docs/design/collections.md#waiting-for-keys). A
 * request that has added elements completes after a {@linkplain KeyWaiters#handOff hand-off}. A concurrent command that
 * would remove elements makes a hand-off first, and then runs again. Not thread-safe.
 */
final class WaiterPriority {

    /** Keeps a command from starving on a busy key whose blocked commands leave its elements alone. */
    private static final int MAX_YIELDS = 8;

    /** The number of a stream's groups in which deliveries are detected. */
    private static final int MAX_GROUPS = 64;

    private final AtomicExecutor operation;
    private final KeyWaiters waiters;
    private final List<Key> pushed = new ArrayList<>();

    /** The cell for which the request has last yielded. */
    private @Nullable Cell yieldedCell;

    private int yields;

    WaiterPriority(AtomicExecutor operation) {
        this.operation = operation;
        this.waiters = operation.store().waiters();
    }

    /** Ends the current run if it removes elements that blocked commands have not been offered. */
    void beforeWrite(Key key, Cell before, @Nullable Cell after) {
        // A command that can block takes its turn in the queue. The request of a Java client may have had its turn.
        if (!operation.mayOutliveDeadline() || operation.waiter() != null || !(before instanceof Cell.Live live)) {
            return;
        }
        // Blocked commands take no entries out of a stream, so further hand-offs would not exhaust it.
        if (yields >= (EntryStream.isStream(live) ? 1 : MAX_YIELDS) || before.equals(yieldedCell)) {
            return;
        }
        PageContext pages = operation.pages(key);
        if (Supply.of(after, pages).hasShrunkSince(Supply.of(before, pages)) || hasDelivered(live, after, pages)) {
            throw new RunResult.Restart(() -> {
                        yields++;
                        yieldedCell = before;
                        return waiters.handOff(key);
                    })
                    .toException();
        }
    }

    private static boolean hasDelivered(Cell.Live before, @Nullable Cell after, PageContext pages) {
        return EntryStream.isStream(before)
                && after instanceof Cell.Live next
                && EntryStream.isStream(next)
                && !positions(before, pages).equals(positions(next, pages));
    }

    private static List<StreamId> positions(Cell.Live stream, PageContext pages) {
        return EntryStream.of(stream, 0, pages).groups(0, MAX_GROUPS).stream()
                .map(ConsumerGroup::lastDelivered)
                .toList();
    }

    /**
     * Records a committed write.
     *
     * @param before null if the request has not read the key
     */
    void afterWrite(Key key, @Nullable Cell before, @Nullable Cell after) {
        Waiter own = operation.waiter();
        PageContext pages = operation.pages(key);
        if ((own == null || !own.keys().contains(key))
                && Supply.of(after, pages).hasGrownSince(Supply.of(before, pages))) {
            pushed.add(key);
        }
    }

    /** Serves the commands that wait for the added elements, and then runs the callback on the caller's event loop. */
    void handOff(Runnable callback) {
        if (pushed.isEmpty()) {
            callback.run();
            return;
        }
        Waiter own = operation.waiter();
        if (own != null) {
            // Commands that move elements in a cycle would otherwise wait for each other.
            waiters.remove(own);
        }
        var _ = CompletableFuture.allOf(pushed.stream().map(waiters::handOff).toArray(CompletableFuture[]::new))
                .thenRun(() -> operation.loop().execute(callback));
    }
}

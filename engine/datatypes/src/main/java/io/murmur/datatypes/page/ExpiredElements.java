package io.murmur.datatypes.page;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.cluster.Loop;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.datatypes.collection.ExpiringValue;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the expired fields or members of the paged hash or set at a key. Each batch is an ordinary atomic change.
 * Confined to the event loop.
 *
 * @param level the level of the changes
 */
record ExpiredElements(PageStore store, Loop loop, Key key, Consistency level) {
    private static final int BATCH_SIZE = 256;

    /** Limits the time for which one collection occupies the sweeper. */
    private static final int MAX_BATCHES = 64;

    /**
     * Deletes expired elements if a recently read cell has any.
     *
     * @return when the first element of that cell expires or has expired, or {@link Cell#NEVER}
     */
    CompletableFuture<Long> delete(Cell.Live cell) {
        AtomicExecutor operation = store.newOperation(loop);
        CompletableFuture<Long> first = new CompletableFuture<>();
        long nowMillis = store.clock().wallMillis();
        operation.<Long>read(
                key,
                cell,
                deadlineNanos(),
                current -> {
                    ExpiringElements<?> elements = decode(current, nowMillis, operation);
                    return elements == null ? Cell.NEVER : elements.firstExpiresAtMillis();
                },
                completing(first));
        return first.thenCompose(millis -> millis > nowMillis
                ? completedFuture(millis)
                : deleteBatches(MAX_BATCHES).thenApply(done -> millis));
    }

    private CompletableFuture<Void> deleteBatches(int remaining) {
        AtomicExecutor operation = store.newOperation(loop);
        UpdateFunction<Boolean> batch = (current, wallMillis) -> {
            ExpiringElements<?> elements = decode(current, wallMillis, operation);
            if (current == null || elements == null) {
                return new UpdateFunction.Update.Keep<>(false);
            }
            elements.deleteExpired(BATCH_SIZE);
            if (!elements.isChanged()) {
                return new UpdateFunction.Update.Keep<>(false);
            }
            // An element is left, because the cell expires with its last element.
            ExpiringValue next = ExpiringValue.of(elements.encode(), ExpiringValue.keyExpiresAtMillis(current));
            return new UpdateFunction.Update.Put<>(next.value(), next.expiresAtMillis(), true);
        };
        CompletableFuture<Boolean> changed = new CompletableFuture<>();
        operation.update(key, level, store.clock().monotonicNanos(), deadlineNanos(), null, batch, completing(changed));
        return changed.thenCompose(
                isChanged -> isChanged && remaining > 1 ? deleteBatches(remaining - 1) : completedFuture(null));
    }

    /** Returns null unless the cell holds a paged hash or set. */
    private @Nullable ExpiringElements<?> decode(Cell.@Nullable Live cell, long nowMillis, PageSource source) {
        if (cell == null) {
            return null;
        }
        return switch (cell.kind()) {
            case PAGED_HASH -> HashFields.of(cell, nowMillis, source.pages(key));
            case PAGED_SET -> MemberSet.of(cell, nowMillis, source.pages(key));
            default -> null;
        };
    }

    private long deadlineNanos() {
        return PageRequests.inBackground(store, loop).deadlineNanos();
    }

    private static <R> Consumer<CasOutcome<R>> completing(CompletableFuture<R> future) {
        return outcome -> {
            switch (outcome) {
                case CasOutcome.Done<R> done -> future.complete(done.result());
                case CasOutcome.Failed<R> failed -> future.completeExceptionally(new PageException(failed.failure()));
            }
        };
    }
}

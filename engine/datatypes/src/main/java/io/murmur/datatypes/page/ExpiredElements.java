package io.murmur.datatypes.page;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.murmur.cluster.Loop;
import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.datatypes.collection.FieldChange;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.wire.ExpiringValue;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the expired fields or members of hashes and sets. Each batch is an ordinary atomic change. Confined to the
 * event loop.
 */
record ExpiredElements(PageStore store, Loop loop, Caches caches, PageSweeper.ExpiryListener listener) {
    private static final int BATCH_SIZE = 256;

    /** Limits the time for which one collection occupies the sweeper. */
    private static final int MAX_BATCHES = 64;

    /** The committed result of a change. {@code expired} is empty unless the cache publishes events. */
    private record Batch(boolean isHash, List<FieldChange> expired, boolean mayHaveMore) {
        static final Batch NONE = new Batch(false, List.of(), false);
    }

    /**
     * Deletes expired elements if a recently read root has any.
     *
     * @return when the first element of that cell expires or has expired, or {@link Cell#NEVER}
     */
    CompletableFuture<Long> deleteIfExpired(Key key, Cell.Live cell) {
        AtomicExecutor operation = store.newOperation(loop);
        CompletableFuture<Long> first = new CompletableFuture<>();
        long nowMillis = store.clock().wallMillis();
        operation.<Long>read(
                key,
                cell,
                deadlineNanos(),
                current -> {
                    ExpiringElements<?> elements = decode(current, nowMillis, operation.pages(key));
                    return elements == null ? Cell.NEVER : elements.firstExpiresAtMillis();
                },
                completing(first));
        return first.thenCompose(millis ->
                millis > nowMillis ? completedFuture(millis) : delete(key).thenApply(done -> millis));
    }

    /** Deletes the expired elements at a key, if it has any. */
    CompletableFuture<Void> delete(Key key) {
        return deleteBatches(key, MAX_BATCHES);
    }

    private CompletableFuture<Void> deleteBatches(Key key, int remaining) {
        AtomicExecutor operation = store.newOperation(loop);
        CacheSettings cache = caches.getIncludingClosed(key.cache());
        boolean hasEvents = cache != null && !cache.events().isEmpty();
        UpdateFunction<Batch> change = (current, wallMillis) -> {
            ExpiringElements<?> elements = decode(current, wallMillis, operation.pages(key));
            if (current == null || elements == null) {
                return new UpdateFunction.Update.Keep<>(Batch.NONE);
            }
            List<FieldChange> expired = hasEvents ? elements.recordChanges() : List.of();
            elements.deleteExpired(BATCH_SIZE);
            elements.stopRecording();
            if (!elements.isChanged()) {
                return new UpdateFunction.Update.Keep<>(Batch.NONE);
            }
            // An element is left, because the cell expires with its last element.
            ExpiringValue next = ExpiringValue.of(elements.encode(), ExpiringValue.keyExpiresAtMillis(current));
            Batch batch =
                    new Batch(HashFields.isHash(current), expired, next.value().isPaged());
            return new UpdateFunction.Update.Put<>(next.value(), next.expiresAtMillis(), batch);
        };
        CompletableFuture<Batch> committed = new CompletableFuture<>();
        long nowNanos = store.clock().monotonicNanos();
        operation.update(key, CollectionSweep.LEVEL, nowNanos, deadlineNanos(), null, change, completing(committed));
        return committed.thenCompose(batch -> {
            if (!batch.expired().isEmpty()) {
                listener.onExpired(key, batch.isHash(), batch.expired());
            }
            return batch.mayHaveMore() && remaining > 1 ? deleteBatches(key, remaining - 1) : completedFuture(null);
        });
    }

    /** Returns null unless the cell holds a hash or set. */
    private static @Nullable ExpiringElements<?> decode(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (HashFields.isHash(cell)) {
            return HashFields.of(cell, nowMillis, pages);
        }
        return MemberSet.isSet(cell) ? MemberSet.of(cell, nowMillis, pages) : null;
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

package io.murmur.datatypes.page;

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
import io.murmur.spi.ExpiryEvents;
import io.murmur.spi.Loop;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Deletes the expired fields or members of hashes and sets, and publishes their events. Confined to the event loop. */
public record ExpiredElements(PageStore store, Loop loop, Caches caches, Supplier<ExpiryEvents> events) {
    private static final int BATCH_SIZE = 256;

    /**
     * Deletes a batch of expired elements in an atomic operation.
     *
     * @param callback receives whether the operation has succeeded
     */
    public void delete(Key key, Consumer<Boolean> callback) {
        AtomicExecutor operation = store.newOperation(loop);
        CacheSettings cache = caches.getIncludingClosed(key.cache());
        boolean hasEvents = cache != null && !cache.events().isEmpty();
        UpdateFunction<Boolean> change = (current, wallMillis) -> {
            ExpiringElements<?> elements = decode(current, wallMillis, operation.pages(key));
            if (current == null || elements == null) {
                return new UpdateFunction.Update.Keep<>(true);
            }
            List<FieldChange> expired = hasEvents ? elements.recordChanges() : List.of();
            elements.deleteExpired(BATCH_SIZE);
            elements.stopRecording();
            if (!elements.isChanged()) {
                return new UpdateFunction.Update.Keep<>(true);
            }
            List<byte[]> names = expired.stream().map(FieldChange::name).toList();
            operation.setPublisher(hasEvents ? events.get().ofElements(key, HashFields.isHash(current), names) : null);
            if (!elements.exists()) {
                // A node with a faster clock has seen the last element expire.
                return new UpdateFunction.Update.Remove<>(true);
            }
            ExpiringValue next = ExpiringValue.of(elements.encode(), ExpiringValue.keyExpiresAtMillis(current));
            return new UpdateFunction.Update.Put<>(next.value(), next.expiresAtMillis(), true);
        };
        operation.update(
                key,
                CollectionSweep.LEVEL,
                store.clock().monotonicNanos(),
                PageRequests.inBackground(store, loop).deadlineNanos(),
                null,
                change,
                outcome -> callback.accept(outcome instanceof CasOutcome.Done<Boolean>));
    }

    /** Returns null unless the cell holds a hash or set. */
    private static @Nullable ExpiringElements<?> decode(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (HashFields.isHash(cell)) {
            return HashFields.of(cell, nowMillis, pages);
        }
        return MemberSet.isSet(cell) ? MemberSet.of(cell, nowMillis, pages) : null;
    }
}

package io.murmur.antientropy;

import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Scans the keys of one cache in several partitions, for a listing. A scan that takes long ends with a
 * partition, so that the reply arrives before the coordinator queries further replicas.
 */
final class CacheScan {

    /** The time after which a scan that has left its first partition takes no further step. */
    static final Duration MAX_DURATION = Duration.ofMillis(50);

    private final SteppedScan steps;
    private final Storage storage;
    private final Clock clock;

    CacheScan(SteppedScan steps, Storage storage, Clock clock) {
        this.steps = steps;
        this.storage = storage;
        this.clock = clock;
    }

    /** Receives the result of a scan. */
    @FunctionalInterface
    interface Callback {

        /**
         * Called exactly once. A scan that runs out of time counts as completed.
         *
         * @param endSlot the first slot that may have unvisited keys, or {@link Slots#COUNT} if there is none
         */
        void accept(SteppedScan.Result result, int endSlot);
    }

    /**
     * Visits the cache's cells of a kind in key order. The visitor also receives some cells of other kinds.
     *
     * @param needsValues false if the values may be empty
     * @see SteppedScan#run
     */
    void run(
            Ring ring,
            String cache,
            KeyKind kind,
            boolean needsValues,
            SlotSet slots,
            @Nullable Key after,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            Callback callback) {
        long endNanos = clock.monotonicNanos() + MAX_DURATION.toNanos();
        int endOfFirstPartition = ring.lastSlot(ring.partitionOf(slots.first()));
        var progress = new Object() {
            int slot = slots.first();
            boolean isOutOfTime;
        };
        steps.runFor(
                cache,
                kind,
                (from, limit, onPage) -> {
                    if (needsValues) {
                        storage.scanCache(cache, slots, from, limit, onPage);
                    } else {
                        storage.scanKeys(cache, slots, from, limit, onPage);
                    }
                },
                after,
                () -> {
                    progress.isOutOfTime =
                            progress.slot > endOfFirstPartition && clock.monotonicNanos() - endNanos >= 0;
                    return !progress.isOutOfTime && isActive.getAsBoolean();
                },
                entry -> {
                    Key key = entry.key();
                    progress.slot = key.slot();
                    boolean isSelected = key.cache().equals(cache) && slots.contains(key.slot());
                    return !isSelected || visitor.test(entry);
                },
                result -> callback.accept(
                        progress.isOutOfTime ? new SteppedScan.Result.Completed() : result,
                        result instanceof SteppedScan.Result.Completed ? Slots.COUNT : progress.slot));
    }
}

package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Timers;
import io.murmur.spi.scan.SteppedScan;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads a list of keys from local storage in small batches, yielding to the event loop between batches. */
final class BatchedCellReader {

    private final Storage storage;
    private final Timers timers;
    private final SteppedScan batchSizer;
    private final List<Key> keys;
    private final BooleanSupplier isActive;
    private final Predicate<KeyedCell> visitor;
    private final Consumer<SteppedScan.Result> callback;
    private int next;

    /**
     * Creates a reader for the given keys.
     *
     * @param batchSizer provides the adaptive batch size
     * @param visitor receives each existing entry, in the order of {@code keys}; returns false to stop reading
     * @param callback called exactly once, unless the process exits first
     */
    BatchedCellReader(
            Storage storage,
            Timers timers,
            SteppedScan batchSizer,
            List<Key> keys,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            Consumer<SteppedScan.Result> callback) {
        this.storage = storage;
        this.timers = timers;
        this.batchSizer = batchSizer;
        this.keys = keys;
        this.isActive = isActive;
        this.visitor = visitor;
        this.callback = callback;
    }

    void run() {
        if (next == keys.size()) {
            callback.accept(new SteppedScan.Result.Completed());
        } else if (!isActive.getAsBoolean()) {
            callback.accept(new SteppedScan.Result.Cancelled());
        } else {
            List<Key> batchKeys = keys.subList(next, Math.min(keys.size(), next + batchSizer.stepEntries()));
            next += batchKeys.size();
            new Batch(batchKeys).start();
        }
    }

    private final class Batch {
        private final List<Key> batchKeys;
        private final @Nullable Cell[] found;
        private ReadOutcome.@Nullable Refused refused;
        private int pending;

        Batch(List<Key> batchKeys) {
            this.batchKeys = batchKeys;
            this.found = new @Nullable Cell[batchKeys.size()];
        }

        void start() {
            // The extra count keeps synchronous callbacks from completing the batch before all reads are issued.
            pending = batchKeys.size() + 1;
            for (int i = 0; i < batchKeys.size(); i++) {
                int index = i;
                storage.read(batchKeys.get(i), outcome -> {
                    switch (outcome) {
                        case ReadOutcome.Found cell -> found[index] = cell.cell();
                        case ReadOutcome.Refused reason -> refused = reason;
                    }
                    countDown();
                });
            }
            countDown();
        }

        private void countDown() {
            Invariants.checkNotNegative(--pending, "unfinished repair reads");
            if (pending > 0) {
                return;
            }
            if (refused != null) {
                callback.accept(new SteppedScan.Result.Refused(refused.fault(), refused.detail()));
                return;
            }
            long bytes = 0;
            for (int i = 0; i < batchKeys.size(); i++) {
                Cell cell = found[i];
                if (cell != null) {
                    KeyedCell entry = new KeyedCell(batchKeys.get(i), cell);
                    bytes += WireBytes.of(entry);
                    if (!visitor.test(entry)) {
                        batchSizer.adjustStepSize(i, bytes);
                        callback.accept(new SteppedScan.Result.Stopped());
                        return;
                    }
                }
            }
            batchSizer.adjustStepSize(batchKeys.size(), bytes);
            timers.after(Duration.ZERO, BatchedCellReader.this::run);
        }
    }
}

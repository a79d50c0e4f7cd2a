package io.murmur.antientropy;

import io.murmur.model.Backoff;
import io.murmur.model.Cell;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.spi.Timers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes pages of cells from another replica to local storage, retrying while the storage is overloaded. Writes are
 * always fsynced, regardless of the cache's durability, because other replicas may discard data that this node has
 * acknowledged.
 */
final class RepairWriter {

    private final DurableWriter writer;
    private final Timers timers;
    private final Backoff backoff;

    RepairWriter(DurableWriter writer, Timers timers, Backoff backoff) {
        this.writer = writer;
        this.timers = timers;
        this.backoff = backoff;
    }

    /** Writes one cell durably. */
    @FunctionalInterface
    interface DurableWriter {
        void write(Key key, Cell cell, Consumer<WriteOutcome> callback);
    }

    sealed interface Result {
        /** Every cell, or a newer one, is stored durably. */
        record Stored() implements Result {}

        /** The storage rejected a write with a fault that a retry cannot fix. */
        record Refused(String detail) implements Result {}
    }

    /**
     * Writes the entries to local storage.
     *
     * @param callback called once, unless the write is cancelled
     */
    void writeAll(List<KeyedCell> entries, SyncCounters counters, BooleanSupplier isActive, Consumer<Result> callback) {
        new Batch(counters, isActive, callback).write(entries);
    }

    private final class Batch {
        private final SyncCounters counters;
        private final BooleanSupplier isActive;
        private final Consumer<Result> callback;
        private int pending;
        private int overloadRetries;
        private List<KeyedCell> toRetry = new ArrayList<>();
        private @Nullable String fault;

        Batch(SyncCounters counters, BooleanSupplier isActive, Consumer<Result> callback) {
            this.counters = counters;
            this.isActive = isActive;
            this.callback = callback;
        }

        void write(List<KeyedCell> entries) {
            if (!isActive.getAsBoolean()) {
                return;
            }
            // The extra count keeps synchronous callbacks from completing the batch before all writes are issued.
            pending = entries.size() + 1;
            for (KeyedCell entry : entries) {
                writer.write(entry.key(), entry.cell(), outcome -> {
                    onWritten(entry, outcome);
                    countDown();
                });
            }
            countDown();
        }

        private void onWritten(KeyedCell entry, WriteOutcome outcome) {
            switch (outcome) {
                case WriteOutcome.Stored held -> counters.stored(entry.cell(), held);
                case WriteOutcome.Refused refused -> {
                    switch (refused.fault()) {
                        case OVERLOADED -> toRetry.add(entry);
                        case DISK_FULL, DAMAGED, STOPPED -> fault = refused.fault() + ": " + refused.detail();
                    }
                }
            }
        }

        private void countDown() {
            Invariants.checkNotNegative(--pending, "unfinished repair writes");
            if (pending > 0 || !isActive.getAsBoolean()) {
                return;
            }
            if (fault != null) {
                callback.accept(new Result.Refused(fault));
            } else if (toRetry.isEmpty()) {
                callback.accept(new Result.Stored());
            } else {
                List<KeyedCell> retries = toRetry;
                toRetry = new ArrayList<>();
                timers.after(backoff.after(overloadRetries++), () -> write(retries));
            }
        }
    }
}

package io.murmur.antientropy;

import io.murmur.cluster.Backoff;
import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.Storage.WriteOutcome;
import io.murmur.cluster.Timers;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Way of another owner's cells into this replica, a page at a time, and durably whatever the cache's durability: other owners let go of what this node says
 * it holds. A storage that is busy is asked again.
 */
final class Intake {

    private final Writes writes;
    private final Timers timers;
    private final Backoff backoff;

    Intake(Writes writes, Timers timers, Backoff backoff) {
        this.writes = writes;
        this.timers = timers;
        this.backoff = backoff;
    }

    /** How a cell is written, durably. */
    @FunctionalInterface
    interface Writes {
        void write(Key key, Cell cell, Consumer<WriteOutcome> then);
    }

    sealed interface Taken {
        /** Each of the cells, or a greater one, is held durably. */
        record Whole() implements Taken {}

        /** The storage does not take them, and will not until somebody has looked after it. */
        record Refused(String detail) implements Taken {}
    }

    /**
     * @param then called once, but not when it is no longer wanted
     */
    void take(List<Entry> entries, SyncCounters counters, BooleanSupplier isWanted, Consumer<Taken> then) {
        new Batch(counters, isWanted, then).write(entries);
    }

    private final class Batch {
        private final SyncCounters counters;
        private final BooleanSupplier isWanted;
        private final Consumer<Taken> then;
        private int waiting;
        private int timesBusy;
        private List<Entry> refusedAsBusy = new ArrayList<>();
        private @Nullable String fault;

        Batch(SyncCounters counters, BooleanSupplier isWanted, Consumer<Taken> then) {
            this.counters = counters;
            this.isWanted = isWanted;
            this.then = then;
        }

        void write(List<Entry> entries) {
            if (!isWanted.getAsBoolean()) {
                return;
            }
            // One more than there are writes, so that answers at once do not end it before all have been called.
            waiting = entries.size() + 1;
            for (Entry entry : entries) {
                writes.write(entry.key(), entry.cell(), outcome -> {
                    written(entry, outcome);
                    endOne();
                });
            }
            endOne();
        }

        private void written(Entry entry, WriteOutcome outcome) {
            switch (outcome) {
                case WriteOutcome.Held held -> {
                    if (Cell.compare(held.cell(), entry.cell()) == 0) {
                        counters.mended(1);
                    }
                }
                case WriteOutcome.Refused refused -> {
                    switch (refused.fault()) {
                        case OVERLOADED -> refusedAsBusy.add(entry);
                        case DISK_FULL, DAMAGED, STOPPED -> fault = refused.fault() + ": " + refused.detail();
                    }
                }
            }
        }

        private void endOne() {
            if (--waiting > 0 || !isWanted.getAsBoolean()) {
                return;
            }
            if (fault != null) {
                then.accept(new Taken.Refused(fault));
            } else if (refusedAsBusy.isEmpty()) {
                then.accept(new Taken.Whole());
            } else {
                List<Entry> again = refusedAsBusy;
                refusedAsBusy = new ArrayList<>();
                timers.after(backoff.after(timesBusy++), () -> write(again));
            }
        }
    }
}

package io.murmur.engine.eviction;

import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.List;
import java.util.ListIterator;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;

/** Runs an operation on each item with bounded concurrency, yielding to the event loop between items. */
final class ThrottledBatch<T> {

    /** Maximum concurrent atomic operations per eviction. */
    private static final int MAX_IN_FLIGHT = 128;

    private final Timers timers;
    private final ListIterator<T> remaining;
    private final IntSupplier limit;
    private final BiConsumer<T, Consumer<EvictionResult>> work;
    private final IntConsumer callback;
    private int workers = MAX_IN_FLIGHT;
    private int changed;

    /**
     * Creates a batch, which the caller must {@link #start}.
     *
     * @param limit the maximum number of items; may change while they run
     * @param callback receives the number of changed items
     */
    ThrottledBatch(
            Timers timers,
            List<T> all,
            IntSupplier limit,
            BiConsumer<T, Consumer<EvictionResult>> work,
            IntConsumer callback) {
        this.timers = timers;
        this.remaining = all.listIterator();
        this.limit = limit;
        this.work = work;
        this.callback = callback;
    }

    void start() {
        for (int worker = 0; worker < MAX_IN_FLIGHT; worker++) {
            next();
        }
    }

    private void next() {
        if (remaining.hasNext() && remaining.nextIndex() < limit.getAsInt()) {
            work.accept(remaining.next(), outcome -> {
                changed += outcome == EvictionResult.CHANGED ? 1 : 0;
                timers.after(Duration.ZERO, this::next);
            });
        } else if (--workers == 0) {
            callback.accept(changed);
        }
    }
}

package io.murmur.spi.scan;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.StorageFault;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Scans storage in small steps, yielding to the event loop between them.
 *
 * <p>Storage limits a step by entry count, but the goal is to limit bytes. The step size therefore grows while entries
 * are small, shrinks immediately after an oversized step, and carries over to the next scan. Keys are hashed to slots,
 * so a sudden run of large values is rare.
 */
public final class SteppedScan {

    public static final int MAX_ENTRIES = 256;
    public static final long STEP_BYTES = 128 << 10;

    private final Cells cells;
    private final Executor pause;
    private final int maxEntries;
    private final long stepBytes;
    private int stepEntries = 8;

    /** Creates a scan with steps of the usual size. */
    public SteppedScan(Cells cells, Executor pause) {
        this(cells, pause, MAX_ENTRIES, STEP_BYTES);
    }

    /**
     * Creates a scan.
     *
     * @param pause is called after each step except the last, and runs the next step later on the shard's thread
     * @param maxEntries the maximum number of entries in a step
     * @param stepBytes the target size of a step
     */
    public SteppedScan(Cells cells, Executor pause, int maxEntries, long stepBytes) {
        this.cells = cells;
        this.pause = pause;
        this.maxEntries = maxEntries;
        this.stepBytes = stepBytes;
    }

    /** The underlying scan operation; see {@link io.murmur.spi.Storage#scan}. */
    @FunctionalInterface
    public interface Cells {
        void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback);

        /** Returns an operation that repeats a read through {@code delay} for as long as it fails temporarily. */
        default Cells retrying(Predicate<StorageFault> isTemporary, Executor delay) {
            return (first, last, after, limit, callback) -> scan(first, last, after, limit, outcome -> {
                if (outcome instanceof ScanOutcome.Refused refused && isTemporary.test(refused.fault())) {
                    delay.execute(() -> retrying(isTemporary, delay).scan(first, last, after, limit, callback));
                } else {
                    callback.accept(outcome);
                }
            });
        }
    }

    /** Reads the pages of one scan. */
    @FunctionalInterface
    public interface Pages {
        void read(@Nullable Key after, int limit, Consumer<ScanOutcome> callback);
    }

    /** The result of a scan. */
    public sealed interface Result {
        /** All entries in the range were visited. */
        record Completed() implements Result {}

        /** The visitor stopped the scan, so at least one entry remains. */
        record Stopped() implements Result {}

        /** The scan was cancelled. */
        record Cancelled() implements Result {}

        record Refused(StorageFault fault, String detail) implements Result {}
    }

    /** Returns the number of entries to read in the next step. */
    public int stepEntries() {
        return stepEntries;
    }

    /** Adjusts the step size, given the entry count and size of the last step. */
    public void adjustStepSize(int entries, long bytes) {
        if (bytes > stepBytes) {
            stepEntries = (int) Math.max(1, stepEntries * stepBytes / bytes);
        } else if (entries >= stepEntries && bytes < stepBytes / 2) {
            stepEntries = Math.min(maxEntries, stepEntries * 2);
        }
    }

    /**
     * Scans the pages.
     *
     * @param after the key to resume after, or null to scan from the start
     * @param isActive polled before each step; returns false to cancel
     * @param visitor receives each entry in key order; returns false to stop
     * @param callback called exactly once, unless the process exits first
     */
    public void run(
            Pages pages,
            @Nullable Key after,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            Consumer<Result> callback) {
        step(pages, after, UnaryOperator.identity(), isActive, visitor, callback);
    }

    /** Like {@link #run}, but seeks past system caches. The visitor still receives some of their keys. */
    public void runForUserCaches(int firstSlot, int lastSlot, Predicate<KeyedCell> visitor, Consumer<Result> callback) {
        step(pagesOf(firstSlot, lastSlot), null, RangeTombstone::skipSystemCache, () -> true, visitor, callback);
    }

    /** Returns the pages of all cells in the slots {@code firstSlot..lastSlot}. */
    public Pages pagesOf(int firstSlot, int lastSlot) {
        return (after, limit, callback) -> cells.scan(firstSlot, lastSlot, after, limit, callback);
    }

    /**
     * Like {@link #run}, but seeks past system caches other than {@code cache}, and past the keys that precede
     * {@code kind} in each slot. The visitor still receives some keys of other caches and kinds.
     */
    public void runFor(
            String cache,
            KeyKind kind,
            Pages pages,
            @Nullable Key after,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            Consumer<Result> callback) {
        UnaryOperator<Key> seek = last -> {
            if (!last.cache().equals(cache)) {
                return RangeTombstone.skipSystemCache(last);
            }
            int previousKind = kind.code() - 1;
            return last.kind().code() < previousKind
                    ? Key.inSlot(cache, KeyKind.of(previousKind), last.slot(), "")
                    : last;
        };
        step(pages, after, seek, isActive, visitor, callback);
    }

    /** Scans a cache with {@link Storage#scanCache}. The visitor must ignore the keys of other caches and slots. */
    public void runForCache(
            Storage storage,
            String cache,
            SlotSet slots,
            @Nullable Key after,
            Predicate<KeyedCell> visitor,
            Consumer<Result> callback) {
        Pages pages = (from, limit, onPage) -> storage.scanCache(cache, slots, from, limit, onPage);
        runFor(cache, KeyKind.ENTRY, pages, after, () -> true, visitor, callback);
    }

    private void step(
            Pages pages,
            @Nullable Key after,
            UnaryOperator<Key> seek,
            BooleanSupplier isActive,
            Predicate<KeyedCell> visitor,
            Consumer<Result> callback) {
        if (!isActive.getAsBoolean()) {
            callback.accept(new Result.Cancelled());
            return;
        }
        pages.read(after, stepEntries, outcome -> {
            switch (outcome) {
                case ScanOutcome.Refused refused ->
                    callback.accept(new Result.Refused(refused.fault(), refused.detail()));
                case ScanOutcome.CellPage page -> {
                    List<KeyedCell> entries = page.entries();
                    adjustStepSize(
                            entries.size(),
                            entries.stream().mapToLong(WireBytes::of).sum());
                    for (KeyedCell entry : entries) {
                        if (!visitor.test(entry)) {
                            callback.accept(new Result.Stopped());
                            return;
                        }
                    }
                    Key last = page.continueAfter();
                    if (last == null) {
                        callback.accept(new Result.Completed());
                        return;
                    }

                    pause.execute(() -> step(pages, seek.apply(last), seek, isActive, visitor, callback));
                }
            }
        });
    }
}

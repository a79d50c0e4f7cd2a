package io.murmur.storage.compaction;

import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.DamagedTableException;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the SSTables to compact, and runs one {@link Compaction} at a time in the background.
 *
 * <p>The strategy is size-tiered: SSTables of similar size are compacted once there are enough of them, so write
 * amplification is logarithmic in the data size. If no tier qualifies, {@link TombstonePurge} proposes SSTables with
 * many droppable cells. {@link Garbage} takes precedence over both when it finds that a large share of all bytes is dead.
 */
public final class CompactionStrategy {

    private static final Logger LOG = LoggerFactory.getLogger(CompactionStrategy.class);

    private static final int MIN_INPUTS = 4;
    private static final int MAX_INPUTS = 16;

    /**
     * Small SSTables of large cells are compacted only once there are enough for a maximum-size compaction. They are
     * few relative to their data, and each compaction costs as much as writing them did.
     */
    private static final long SMALL_TABLE_BYTES = 64 << 20;

    private static final long LARGE_CELL_BYTES = 64 << 10;

    /** All SSTables below this size belong to the same tier. */
    private static final long SMALLEST_TIER_BYTES = 4 << 20;

    private final SsTableSet tables;
    private final Executor background;
    private final BackgroundJobs jobs;
    private final DamageHandler damageHandler;
    private final TombstonePurge purge;
    private final Garbage garbage;
    private final DiskSpace space;
    private final AtomicBoolean isGarbageCheckDue = new AtomicBoolean();
    private final StoreCounters counters;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile boolean isPaused;

    public CompactionStrategy(
            SsTableSet tables,
            Executor background,
            BackgroundJobs jobs,
            DamageHandler damageHandler,
            TombstonePurge purge,
            Garbage garbage,
            DiskSpace space,
            StoreCounters counters) {
        this.tables = tables;
        this.background = background;
        this.jobs = jobs;
        this.damageHandler = damageHandler;
        this.purge = purge;
        this.garbage = garbage;
        this.space = space;
        this.counters = counters;
    }

    /** Checks for {@link Garbage} as soon as no compaction is running. Thread-safe. */
    public void checkGarbage() {
        isGarbageCheckDue.set(true);
        startIfNeeded();
    }

    /** Starts a compaction if one is needed and none is running. Thread-safe. */
    public void startIfNeeded() {
        List<SsTable> live = tables.tables();
        if (!isGarbageCheckDue.get() && selectBySize(live).isEmpty() && !purge.isDue(live)) {
            return;
        }
        if (!isPaused && running.compareAndSet(false, true)) {
            if (jobs.tryStart()) {
                background.execute(this::start);
            } else {
                running.set(false);
            }
        }
    }

    /**
     * Prevents further compactions. Call it again until it succeeds, and then call {@link #resume}. Thread-safe.
     *
     * @return whether no compaction is running, so that only the caller may replace SSTables
     */
    public boolean tryPause() {
        isPaused = true;
        return running.compareAndSet(false, true);
    }

    /** Ends a pause, in which SSTables may have been replaced. Thread-safe. */
    public void resume() {
        purge.startRound(tables.tables());
        isPaused = false;
        running.set(false);
        startIfNeeded();
    }

    private void start() {
        dropCleared();
        try {
            List<SsTable> chosen = select();
            Compaction compaction = chosen.isEmpty()
                    ? null
                    : Compaction.start(tables, chosen, purge, garbage.expiryCutoffMillis(), counters);
            if (compaction == null) {
                finish();
            } else {
                step(compaction);
            }
        } catch (DamagedTableException e) {
            onReadFailure(new UncheckedIOException(e));
        } catch (IOException e) {
            LOG.warn("could not start a compaction; retrying after the next flush: {}", e.toString());
            finish();
        } catch (UncheckedIOException e) {
            onReadFailure(e);
        }
    }

    private List<SsTable> select() throws IOException {
        List<SsTable> byGarbage = isGarbageCheckDue.getAndSet(false) ? garbage.select() : List.of();
        if (!byGarbage.isEmpty()) {
            return byGarbage;
        }
        // A compaction that does not fit would cause writes to be rejected, and then fail.
        long spareBytes = space.spareBytes();
        List<SsTable> small = tables.tables().stream()
                .filter(table -> table.stats().fileBytes() <= spareBytes)
                .toList();
        List<SsTable> bySize = selectBySize(small);
        while (fileBytes(bySize) > Math.max(0, spareBytes)) {
            bySize = selectBySize(bySize.subList(0, bySize.size() - 1));
        }
        List<SsTable> chosen = bySize.isEmpty() ? purge.choose(small) : bySize;
        return fileBytes(chosen) <= spareBytes ? chosen : List.of();
    }

    private static long fileBytes(List<SsTable> tables) {
        return tables.stream().mapToLong(table -> table.stats().fileBytes()).sum();
    }

    /** Returns SSTables of similar size to compact, or an empty list if no tier has enough. */
    private static List<SsTable> selectBySize(List<SsTable> tables) {
        List<SsTable> bySize = tables.stream()
                .sorted(Comparator.comparingLong(
                                (SsTable table) -> table.stats().fileBytes())
                        .thenComparingLong(SsTable::number))
                .toList();
        for (int first = 0; first + MIN_INPUTS <= bySize.size(); first++) {
            long tier = Math.max(SMALLEST_TIER_BYTES, bySize.get(first).stats().fileBytes());
            int end = first;
            while (end < bySize.size() && bySize.get(end).stats().fileBytes() <= 2 * tier) {
                end++;
            }
            if (end - first >= minInputs(bySize.get(first).stats())) {
                return bySize.subList(first, Math.min(end, first + MAX_INPUTS));
            }
        }
        return List.of();
    }

    private static int minInputs(SsTable.Stats stats) {
        // Check the largest cell too, because a file with a few small cells also has many bytes per entry.
        boolean hasLargeCells =
                stats.largestCellBytes() > LARGE_CELL_BYTES && stats.fileBytes() > stats.entries() * LARGE_CELL_BYTES;
        return hasLargeCells && stats.fileBytes() <= SMALL_TABLE_BYTES ? MAX_INPUTS : MIN_INPUTS;
    }

    private void dropCleared() {
        List<SsTable> cleared = purge.fullyCleared(tables.tables());
        if (cleared.isEmpty()) {
            return;
        }
        try {
            tables.replace(cleared, null);
            purge.onRemoved(cleared);
            cleared.forEach(
                    table -> counters.add(StoreCounter.PURGED, table.stats().entries()));
        } catch (IOException e) {
            LOG.warn("could not delete cleared SSTables; retrying after the next flush: {}", e.toString());
        }
    }

    private void step(Compaction compaction) {
        try {
            if (jobs.isClosing()) {
                compaction.abort();
                finish();
            } else if (compaction.step()) {
                background.execute(() -> step(compaction));
            } else {
                counters.increment(StoreCounter.COMPACTIONS);
                finish();
                startIfNeeded();
            }
        } catch (IOException e) {
            LOG.warn("compaction failed; retrying after the next flush: {}", e.toString());
            compaction.abort();
            finish();
        } catch (UncheckedIOException e) {
            compaction.abort();
            onReadFailure(e);
        }
    }

    private void onReadFailure(UncheckedIOException e) {
        if (e.getCause() instanceof DamagedTableException damaged) {
            damageHandler.report(damaged.number(), "compaction could not read an SSTable: " + damaged.getMessage());
        } else {
            LOG.warn("compaction failed; retrying after the next flush: {}", e.toString());
        }
        finish();
    }

    private void finish() {
        running.set(false);
        jobs.finish();
    }
}

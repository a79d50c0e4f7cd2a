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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the SSTables to compact, and runs one {@link Compaction} at a time in the background.
 *
 * <p>The strategy is size-tiered, so write amplification is logarithmic in the data size. Four SSTables of similar
 * size are compacted if that pays off: they are searched often, or overwrite each other's cells. Otherwise, as in a
 * bulk load, the tier grows to 32 SSTables, which are then rewritten once instead of two or three times.
 *
 * <p>If no tier qualifies, {@link TombstonePurge} proposes SSTables with many droppable cells.
 * {@link Garbage} takes precedence over both when it finds that a large share of all bytes is dead.
 */
public final class CompactionStrategy {

    private static final Logger LOG = LoggerFactory.getLogger(CompactionStrategy.class);

    private static final int MIN_INPUTS = 4;
    private static final int MAX_INPUTS = 32;

    /**
     * A tier is compacted once requests have spent about as much time in its SSTables as the compaction will take.
     * Rewriting this many bytes takes about as long as one lookup.
     */
    private static final long BYTES_PER_LOOKUP = 2 << 10;

    /**
     * Small SSTables of large cells are compacted only once there are this many. They are few relative to their data,
     * and each compaction costs as much as writing them did.
     */
    private static final int MIN_LARGE_CELL_INPUTS = 16;

    private static final long SMALL_TABLE_BYTES = 64 << 20;

    private static final long LARGE_CELL_BYTES = 64 << 10;

    /** All SSTables below this size belong to the same tier, which is cheap to compact. */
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
    /** The SSTables when lookups last started a compaction. If that fails, further lookups do not repeat it. */
    private volatile List<Long> lastSearchedOften = List.of();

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

    /** Starts a compaction if lookups have made one worthwhile. Does not block. Thread-safe. */
    public void startIfSearchedOften() {
        List<SsTable> live = tables.tables();
        List<Long> numbers = live.stream().map(SsTable::number).toList();
        if (!running.get()
                && !numbers.equals(lastSearchedOften)
                && tiers(live).stream().anyMatch(CompactionStrategy::isDue)) {
            lastSearchedOften = numbers;
            startIfNeeded();
        }
    }

    /** Starts a compaction if one is needed and none is running. Thread-safe. */
    public void startIfNeeded() {
        List<SsTable> live = tables.tables();
        if (isGarbageCheckDue.get() || !tiers(live).isEmpty() || purge.isDue(live)) {
            startInBackground();
        }
    }

    /** Starts deleting the SSTables that have only cleared cells, unless a compaction is running. Thread-safe. */
    public void startIfAnyIsCleared() {
        if (!purge.fullyCleared(tables.tables()).isEmpty()) {
            startInBackground();
        }
    }

    private void startInBackground() {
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
        for (List<SsTable> tier : tiers(small)) {
            List<SsTable> inputs = tier;
            while (fileBytes(inputs) > spareBytes) {
                inputs = inputs.subList(0, inputs.size() - 1);
            }
            if (inputs.size() >= minInputs(tier.getFirst().stats())
                    && (isDue(tier) || garbage.isWorthMerging(inputs))) {
                return inputs;
            }
        }
        List<SsTable> chosen = purge.choose(small);
        return fileBytes(chosen) <= spareBytes ? chosen : List.of();
    }

    private static long fileBytes(List<SsTable> tables) {
        return tables.stream().mapToLong(table -> table.stats().fileBytes()).sum();
    }

    /** Returns whether a tier is worth compacting even if that frees no space. */
    private static boolean isDue(List<SsTable> tier) {
        return tier.size() == MAX_INPUTS
                || tier.getFirst().stats().fileBytes() <= SMALLEST_TIER_BYTES
                || tier.stream().mapToLong(SsTable::lookups).sum() * BYTES_PER_LOOKUP >= fileBytes(tier);
    }

    /** Returns the groups of SSTables of similar size that are large enough to compact, smallest SSTables first. */
    private static List<List<SsTable>> tiers(List<SsTable> tables) {
        List<SsTable> bySize = tables.stream()
                .sorted(Comparator.comparingLong(
                                (SsTable table) -> table.stats().fileBytes())
                        .thenComparingLong(SsTable::number))
                .toList();
        List<List<SsTable>> tiers = new ArrayList<>();
        int first = 0;
        while (first < bySize.size()) {
            SsTable.Stats smallest = bySize.get(first).stats();
            long maxBytes = 2 * Math.max(SMALLEST_TIER_BYTES, smallest.fileBytes());
            List<SsTable> tier = bySize.stream()
                    .skip(first)
                    .limit(MAX_INPUTS)
                    .takeWhile(table -> table.stats().fileBytes() <= maxBytes)
                    .toList();
            if (tier.size() >= minInputs(smallest)) {
                tiers.add(tier);
                first += tier.size();
            } else {
                first++;
            }
        }
        return tiers;
    }

    private static int minInputs(SsTable.Stats stats) {
        // Check the largest cell too, because a file with a few small cells also has many bytes per entry.
        boolean hasLargeCells =
                stats.largestCellBytes() > LARGE_CELL_BYTES && stats.fileBytes() > stats.entries() * LARGE_CELL_BYTES;
        return hasLargeCells && stats.fileBytes() <= SMALL_TABLE_BYTES ? MIN_LARGE_CELL_INPUTS : MIN_INPUTS;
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

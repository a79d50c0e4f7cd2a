package io.murmur.storage.compaction;

import io.murmur.model.Units;
import io.murmur.storage.runtime.BackgroundJobs;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.sstable.DamageHandler;
import io.murmur.storage.sstable.DamagedTableException;
import io.murmur.storage.sstable.SlotRange;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the SSTables to compact, and runs one {@link Compaction} at a time in the background.
 *
 * <p>The strategy is size-tiered within each {@link SlotRange}, like Cassandra's unified compaction strategy (CEP-26).
 * Four SSTables of similar size and equal range are merged if that pays off: they are searched often, or overwrite each
 * other's cells. Otherwise, as in a bulk load, the tier grows to 32 SSTables or to the size limit of a compaction. An
 * output above the {@linkplain #maxTableBytes size limit of an SSTable} is split into smaller ranges, so older data has
 * narrower files.
 *
 * <p>{@link Garbage} and {@link TombstonePurge} propose SSTables with many dead cells. These are rewritten one range at
 * a time, without the cells that other SSTables supersede. So are the SSTables of format 7, when nothing else is due.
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

    private static final long MAX_TABLE_BYTES = 128 << 20;

    /** A compaction reads four SSTables of the maximum size, and so needs free space for a sixteenth of the data. */
    private static final int MIN_TABLES_FOR_ALL_DATA = 64;

    /** Each SSTable of a range beyond this number delays every batch of writes by {@link #DELAY_PER_TABLE}. */
    private static final int MAX_TABLES_WITHOUT_DELAY = 2 * MAX_INPUTS;

    private static final Duration DELAY_PER_TABLE = Duration.ofMillis(2);
    private static final int MAX_DELAY_STEPS = 50;

    private final long minTableLimitBytes;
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
    private volatile Duration writeDelay = Duration.ZERO;

    /** The SSTables that the last check for garbage has selected. */
    private volatile List<SsTable> withGarbage = List.of();

    private volatile boolean lacksSpace;
    /** The SSTables when lookups last started a compaction. If that fails, further lookups do not repeat it. */
    private volatile List<Long> lastSearchedOften = List.of();

    public CompactionStrategy(
            long memtableBytes,
            SsTableSet tables,
            Executor background,
            BackgroundJobs jobs,
            DamageHandler damageHandler,
            TombstonePurge purge,
            Garbage garbage,
            DiskSpace space,
            StoreCounters counters) {
        this.minTableLimitBytes = Math.max(SMALLEST_TIER_BYTES, MIN_INPUTS * memtableBytes);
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
                && tiers(live).stream().anyMatch(this::isDue)) {
            lastSearchedOften = numbers;
            startIfNeeded();
        }
    }

    /** Starts a compaction if one is needed and none is running. Thread-safe. */
    public void startIfNeeded() {
        List<SsTable> live = tables.tables();
        int backlog = byRange(live).stream().mapToInt(List::size).max().orElse(0) - MAX_TABLES_WITHOUT_DELAY;
        writeDelay = DELAY_PER_TABLE.multipliedBy(Math.clamp(backlog, 0, MAX_DELAY_STEPS));
        if (isGarbageCheckDue.get()
                || !Collections.disjoint(withGarbage, live)
                || !tiers(live).isEmpty()
                || !purge.choose(live).isEmpty()
                || !withoutRecordChecksums(live).isEmpty()) {
            startInBackground();
        }
    }

    /** Returns the delay for each batch of writes, which is zero unless a running compaction is far behind. Thread-safe. */
    public Duration writeDelay() {
        return running.get() ? writeDelay : Duration.ZERO;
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
            Compaction.Plan plan = select();
            Compaction compaction =
                    plan == null ? null : Compaction.start(tables, plan, purge, garbage.expiryCutoffMillis(), counters);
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

    private Compaction.@Nullable Plan select() throws IOException {
        List<SsTable> live = tables.tables();
        withGarbage = isGarbageCheckDue.getAndSet(false)
                ? garbage.select()
                : withGarbage.stream().filter(live::contains).toList();
        List<List<SsTable>> tiers = tiers(live);
        // A full tier comes first, or a long series of rewrites would make writers wait.
        List<List<SsTable>> full =
                tiers.stream().filter(tier -> tier.size() == MAX_INPUTS).toList();
        Selection selection = new Selection();
        Compaction.Plan plan = selection.merge(full);
        plan = plan != null ? plan : selection.rewrite(withGarbage);
        plan = plan != null ? plan : selection.merge(tiers);
        plan = plan != null ? plan : selection.rewrite(purge.choose(live));
        plan = plan != null ? plan : selection.rewrite(withoutRecordChecksums(live));
        report(selection.missingBytes);
        return plan;
    }

    private static List<SsTable> withoutRecordChecksums(List<SsTable> live) {
        return live.stream().filter(table -> !table.hasRecordChecksums()).toList();
    }

    private void report(long missingBytes) {
        if (missingBytes > 0) {
            counters.increment(StoreCounter.COMPACTIONS_WITHOUT_SPACE);
            if (!lacksSpace) {
                LOG.warn(
                        "a compaction needs {} more free disk space, so reads get slower and dead data stays; free up space or enlarge the disk",
                        Units.bytes(missingBytes));
            }
        }
        lacksSpace = missingBytes > 0;
    }

    /** Finds a compaction that fits on the disk. Any other would cause writes to be rejected, and then fail. */
    private final class Selection {
        private final long maxTableBytes = maxTableBytes();
        private final long spareBytes;

        /** The space that the last rejected compaction has lacked. */
        private long missingBytes;

        Selection() throws IOException {
            spareBytes = space.spareBytes();
        }

        /** Plans the merge of the first tier that is worth it. */
        Compaction.@Nullable Plan merge(List<List<SsTable>> tiers) throws IOException {
            for (List<SsTable> tier : tiers) {
                List<SsTable> inputs = limit(tier, minInputs(tier.getFirst().stats()));
                Compaction.Plan plan = isDue(tier) || garbage.isWorthMerging(inputs) ? plan(inputs, List.of()) : null;
                if (plan != null) {
                    return plan;
                }
            }
            return null;
        }

        /** Plans the rewrite of the first SSTable that fits, together with the others of its range. */
        Compaction.@Nullable Plan rewrite(List<SsTable> candidates) throws IOException {
            for (SsTable first : candidates) {
                SlotRange range = rangeOf(first, maxTableBytes);
                Stream<SsTable> tiny = tables.tables().stream().filter(table -> isTiny(table, maxTableBytes));
                Stream<SsTable> ofRange = Stream.concat(candidates.stream(), tiny)
                        .filter(table -> rangeOf(table, maxTableBytes).equals(range));
                List<SsTable> inputs = limit(
                        Stream.concat(Stream.of(first), ofRange).distinct().toList(), 1);
                SlotRange slots = SlotRange.of(inputs);
                Compaction.Plan plan = plan(
                        inputs,
                        tables.overlapping(slots.first(), slots.last()).stream()
                                .filter(table -> !inputs.contains(table))
                                .toList());
                if (plan != null) {
                    return plan;
                }
            }
            return null;
        }

        /** Returns the first SSTables that stay within the limits of a compaction, but at least {@code min}. */
        private List<SsTable> limit(List<SsTable> candidates, int min) {
            List<SsTable> inputs = candidates.subList(0, Math.min(candidates.size(), MAX_INPUTS));
            while (inputs.size() > min
                    && (SsTable.cellBytes(inputs) > MIN_INPUTS * maxTableBytes
                            || SsTable.fileBytes(inputs) > spareBytes)) {
                inputs = inputs.subList(0, inputs.size() - 1);
            }
            return inputs;
        }

        private Compaction.@Nullable Plan plan(List<SsTable> inputs, List<SsTable> others) throws IOException {
            long cellBytes = SsTable.cellBytes(inputs);
            boolean needsEstimate = cellBytes > maxTableBytes || SsTable.fileBytes(inputs) > spareBytes;
            double share = needsEstimate
                    ? garbage.remainingShare(
                            inputs,
                            Stream.concat(inputs.stream(), others.stream()).toList())
                    : 1;
            long neededBytes = (long) (share * SsTable.fileBytes(inputs));
            if (neededBytes > spareBytes) {
                missingBytes = neededBytes - spareBytes;
                return null;
            }
            return new Compaction.Plan(inputs, others, (long) Math.ceil(share * cellBytes / maxTableBytes));
        }
    }

    /** Returns the size above which the output of a compaction is split. It grows with the data, up to a limit. */
    private long maxTableBytes() {
        return Math.min(MAX_TABLE_BYTES, Math.max(minTableLimitBytes, counters.tableBytes() / MIN_TABLES_FOR_ALL_DATA));
    }

    /** Returns whether a tier is worth compacting even if that frees no space. */
    private boolean isDue(List<SsTable> tier) {
        return tier.size() == MAX_INPUTS
                || tier.getFirst().stats().fileBytes() <= SMALLEST_TIER_BYTES
                || SsTable.cellBytes(tier) >= MIN_INPUTS * maxTableBytes()
                || tier.stream().mapToLong(SsTable::lookups).sum() * BYTES_PER_LOOKUP >= SsTable.fileBytes(tier);
    }

    /** Returns the range within which an SSTable is merged. Tiny ones would otherwise accumulate, each in its own range. */
    private static SlotRange rangeOf(SsTable table, long maxTableBytes) {
        return isTiny(table, maxTableBytes) ? SlotRange.ALL : SlotRange.of(List.of(table));
    }

    private static boolean isTiny(SsTable table, long maxTableBytes) {
        return table.stats().sample().totalBytes() <= Math.min(SMALLEST_TIER_BYTES, maxTableBytes / 8);
    }

    /** Groups SSTables by their range, and sorts each group by size. */
    private Collection<List<SsTable>> byRange(List<SsTable> all) {
        long maxTableBytes = maxTableBytes();
        return all.stream()
                .sorted(Comparator.comparingLong(
                                (SsTable table) -> table.stats().fileBytes())
                        .thenComparingLong(SsTable::number))
                .collect(Collectors.groupingBy(
                        table -> rangeOf(table, maxTableBytes), LinkedHashMap::new, Collectors.toList()))
                .values();
    }

    /** Returns the groups of SSTables of equal range and similar size that are large enough to merge. */
    private List<List<SsTable>> tiers(List<SsTable> all) {
        List<List<SsTable>> tiers = new ArrayList<>();
        for (List<SsTable> bySize : byRange(all)) {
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
            tables.replace(cleared, List.of());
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

package io.murmur.storage.count;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.SlotSet;
import io.murmur.spi.Storage.CountStep;
import io.murmur.spi.Storage.KeySetDigest;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the live keys of a shard's partitions (docs/design/reads.md#key-counts-and-scans). The first count of a
 * partition scans it, and later writes update the result. Confined to the shard's thread.
 *
 * <p>A write never waits for a count. If its key's previous cell may be in an SSTable, it is only queued. That cell is
 * looked up by the next count, or just before the write is flushed, because a compaction may then remove the cell.
 */
public final class KeyCounts {

    /** The number of caches that keep their counts. The smallest one, which is the cheapest to scan, is dropped. */
    public static final int MAX_CACHES = 16;

    // A step takes a few milliseconds.
    private static final int ENTRIES_PER_STEP = 2048;
    private static final int LOOKUPS_PER_STEP = 1024;

    /** The shard's scans. */
    public interface Scans {

        /** Implements {@link io.murmur.spi.Storage#scanKeys}. */
        void scanKeys(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback);

        /** Returns the rejection if one of the slots is damaged, or else null. */
        ScanOutcome.@Nullable Refused checkDamage(SlotSet slots);
    }

    private final Scans scans;
    private final SsTableSet tables;
    private final SsTableReads reads;
    private final RangeTombstoneIndex clears;
    private final long maxQueuedBytes;
    private final Map<String, CountedCache> byCache = new LinkedHashMap<>();
    private final List<Runnable> waitingForLookups = new ArrayList<>();

    /** An upper bound of the size of all queued overwrites. */
    private long queuedBytes;

    private long lostTables;

    /**
     * Creates the counts of a shard.
     *
     * @param maxQueuedBytes the heap for queued writes, beyond which their previous cells are looked up
     */
    public KeyCounts(
            Scans scans, SsTableSet tables, SsTableReads reads, RangeTombstoneIndex clears, long maxQueuedBytes) {
        this.scans = scans;
        this.tables = tables;
        this.reads = reads;
        this.clears = clears;
        this.maxQueuedBytes = maxQueuedBytes;
    }

    // ---- changes

    /** Returns whether any cache has been counted, so that writes must be passed to {@link #onWrite}. */
    public boolean isActive() {
        return !byCache.isEmpty();
    }

    /**
     * Applies a write that has just become visible.
     *
     * @param previous the key's previous cell in memory, which is older than the written one
     * @param isPreviousNewest false if an SSTable may have a newer cell than {@code previous}
     */
    public void onWrite(Key key, @Nullable CellView previous, boolean isPreviousNewest, Cell written) {
        CountedCache counts = key.isEntry() ? byCache.get(key.cache()) : null;
        PartitionCount count = counts == null ? null : counts.of(key.slot());
        if (count == null || !count.hasScanned(key)) {
            return;
        }
        count.checkForTags(written, 0);
        if (isPreviousNewest) {
            long beforeMillis = Overwrite.liveUntilMillis(key, previous, clears);
            long afterMillis = Overwrite.liveUntilMillis(key, written, clears);
            if (beforeMillis != afterMillis) {
                count.tally().replace(KeyHash.of(key), beforeMillis, afterMillis);
            }
            return;
        }
        Overwrite overwrite = new Overwrite(
                key, Overwrite.Lifetime.of(key, previous, clears), Overwrite.Lifetime.of(key, written, clears));
        count.add(overwrite);
        queuedBytes += overwrite.weightBytes();
        if (queuedBytes > maxQueuedBytes) {
            resolveQueuedWrites();
        }
    }

    /** Starts the lookups of all queued writes. Call it before their memtable can be flushed. */
    public void resolveQueuedWrites() {
        if (queuedBytes > 0) {
            queuedBytes = 0;
            List<PartitionCount> counts = byCache.values().stream()
                    .flatMap(CountedCache::all)
                    .filter(count -> count.queuedOverwrites() > 0)
                    .toList();
            resolve(counts, effects -> {}, (fault, detail) -> {});
        }
    }

    /** Discards the counts of a cache that has been cleared in the slots {@code firstSlot..lastSlot}. */
    public void discard(String cache, int firstSlot, int lastSlot) {
        CountedCache counts = byCache.get(cache);
        if (counts != null) {
            counts.discard(firstSlot, lastSlot);
        }
    }

    /** Discards the counts of all caches after any key in the slots {@code firstSlot..lastSlot} may have changed. */
    public void discard(int firstSlot, int lastSlot) {
        byCache.values().forEach(counts -> counts.discard(firstSlot, lastSlot));
    }

    /** Discards all counts if damage or cleanup has removed cells, which no write reports. */
    private void discardIfCellsWereLost() {
        if (lostTables != reads.lostTables()) {
            lostTables = reads.lostTables();
            discard(SlotSet.ALL.first(), SlotSet.ALL.last());
        }
    }

    // ---- counting

    /** Implements {@link io.murmur.spi.Storage#countKeys}. */
    public void count(
            String cache, SlotSet slots, int slotsPerPartition, long wallMillis, Consumer<CountStep> callback) {
        long atMillis = Math.clamp(wallMillis, 0, Cell.LATEST_EXPIRY);
        CountedCache counts = countsOf(cache, slotsPerPartition);
        List<PartitionCount> scanned = counts.scanned(slots, atMillis, LOOKUPS_PER_STEP);
        if (!scanned.isEmpty()) {
            report(scanned, slots, atMillis, callback);
            return;
        }
        SlotSet toScan = counts.toScan(slots, atMillis);
        PartitionCount first = counts.validAt(slots.first(), atMillis);
        Key after = first == null ? null : first.cursor();
        scans.scanKeys(cache, toScan, after, ENTRIES_PER_STEP, outcome -> {
            switch (outcome) {
                case ScanOutcome.Refused refused ->
                    callback.accept(new CountStep.Refused(refused.fault(), refused.detail()));
                case ScanOutcome.CellPage page -> {
                    CountedCache current = countsOf(cache, slotsPerPartition);
                    current.add(toScan, after, page, atMillis);
                    report(current.scanned(toScan, atMillis, LOOKUPS_PER_STEP), toScan, atMillis, callback);
                }
            }
        });
    }

    private CountedCache countsOf(String cache, int slotsPerPartition) {
        discardIfCellsWereLost();
        if (byCache.size() == MAX_CACHES && !byCache.containsKey(cache)) {
            byCache.values().remove(Collections.min(byCache.values(), Comparator.comparingLong(CountedCache::keys)));
        }
        return byCache.computeIfAbsent(cache, name -> new CountedCache(name, slotsPerPartition, clears));
    }

    /** Reports the keys that some partitions have now, regardless of the writes that arrive during the lookups. */
    private void report(List<PartitionCount> counts, SlotSet slots, long wallMillis, Consumer<CountStep> callback) {
        ScanOutcome.Refused refused = scans.checkDamage(slots);
        if (refused != null) {
            callback.accept(new CountStep.Refused(refused.fault(), refused.detail()));
            return;
        }
        if (counts.stream().anyMatch(PartitionCount::hasRunningLookups)) {
            waitingForLookups.add(() -> callback.accept(new CountStep.Counted(List.of())));
            return;
        }
        counts.forEach(PartitionCount::markUsed);
        List<KeyTally> moments =
                counts.stream().map(count -> count.tally().at(wallMillis)).toList();
        resolve(
                counts,
                effects -> {
                    List<Optional<KeySetDigest>> digests = new ArrayList<>();
                    for (int index = 0;
                            index < counts.size() && !counts.get(index).isDiscarded();
                            index++) {
                        digests.add(digestOf(counts.get(index), moments.get(index), effects.get(index)));
                    }
                    callback.accept(new CountStep.Counted(digests));
                },
                (fault, detail) -> callback.accept(new CountStep.Refused(fault, detail)));
    }

    private static Optional<KeySetDigest> digestOf(
            PartitionCount count, KeyTally moment, List<Overwrite.Effect> effects) {
        if (count.hasTags()) {
            // Only another scan finds out when the last tagged value is gone.
            count.discard();
            return Optional.empty();
        }
        effects.forEach(effect -> effect.applyTo(moment));
        return Optional.of(moment.digest());
    }

    // ---- lookups

    /**
     * Applies the queued writes of some partitions, or discards their counts if an SSTable cannot be read.
     *
     * @param onResult receives the effects on each partition
     */
    private void resolve(
            List<PartitionCount> counts,
            Consumer<List<List<Overwrite.Effect>>> onResult,
            BiConsumer<StorageFault, String> onFailure) {
        if (counts.stream().allMatch(count -> count.queuedOverwrites() == 0)) {
            onResult.accept(Collections.nCopies(counts.size(), List.of()));
            return;
        }
        List<List<Overwrite>> overwrites =
                counts.stream().map(PartitionCount::startLookups).toList();
        List<SsTable> snapshot = tables.acquireAll();
        reads.submit(
                live -> lookUp(overwrites, snapshot),
                effects -> {
                    discardIfCellsWereLost();
                    for (int index = 0; index < counts.size(); index++) {
                        KeyTally tally = counts.get(index).tally();
                        effects.get(index).forEach(effect -> effect.applyTo(tally));
                    }
                    finishLookups(counts, () -> onResult.accept(effects));
                },
                (fault, detail) -> {
                    if (fault == StorageFault.STOPPED) {
                        // The read has not started.
                        snapshot.forEach(SsTable::release);
                    }
                    counts.forEach(PartitionCount::discard);
                    finishLookups(counts, () -> onFailure.accept(fault, detail));
                });
    }

    /** Runs on a read thread, and releases the SSTables. */
    private List<List<Overwrite.Effect>> lookUp(List<List<Overwrite>> byPartition, List<SsTable> snapshot)
            throws IOException {
        try {
            snapshot.sort(SsTable.NEWEST_FIRST);
            List<List<Overwrite.Effect>> result = new ArrayList<>();
            for (List<Overwrite> overwrites : byPartition) {
                List<Overwrite.Effect> effects = new ArrayList<>(overwrites.size());
                for (Overwrite overwrite : overwrites) {
                    effects.add(overwrite.resolve(snapshot, clears));
                }
                result.add(effects);
            }
            return result;
        } finally {
            snapshot.forEach(SsTable::release);
        }
    }

    private void finishLookups(List<PartitionCount> counts, Runnable callback) {
        counts.forEach(PartitionCount::finishLookups);
        List<Runnable> waiting = List.copyOf(waitingForLookups);
        waitingForLookups.clear();
        callback.run();
        waiting.forEach(Runnable::run);
    }
}

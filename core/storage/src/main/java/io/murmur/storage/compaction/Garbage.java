package io.murmur.storage.compaction;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.model.Cell;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.Version;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.sstable.CellSample;
import io.murmur.storage.sstable.CellSample.Point;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the garbage in SSTables from their {@link CellSample}s, and selects SSTables to compact. Garbage is what
 * compaction can drop without a purge boundary: values that were overwritten, deleted, cleared or evicted, or have
 * expired.
 *
 * <p>Nothing is selected until a third of all bytes is garbage, so the bytes written are proportional to the bytes
 * freed: about two to one at that threshold. Below the free-disk floor, much less garbage suffices. Thread-safe.
 */
public final class Garbage {

    /** Freeing less is pointless, because SSTable files grow in steps of this size. */
    private static final long MIN_BYTES = 1 << 20;

    private static final double MIN_TOTAL_SHARE = 1.0 / 3;

    /** An SSTable with less garbage is compacted only if it supersedes cells of a selected one. */
    private static final double MIN_TABLE_SHARE = 0.2;

    private static final double MIN_TABLE_SHARE_BELOW_FLOOR = 0.05;

    /** Share of all bytes that memtables may turn into garbage before they are flushed. */
    private static final double MAX_UNFLUSHED_SHARE = 0.05;

    private final SsTableSet tables;
    private final RangeTombstoneIndex clears;
    private final DiskSpace space;
    private volatile LongSupplier expiryCutoff = () -> 0;

    /**
     * The garbage of one SSTable.
     *
     * @param share the fraction of its bytes that is garbage
     * @param clearedShare the part of that fraction that range tombstones hide
     * @param inputs the SSTable itself, and those with the cells that supersede its own
     */
    private record Estimate(SsTable table, double share, double clearedShare, Set<SsTable> inputs) {}

    public Garbage(SsTableSet tables, RangeTombstoneIndex clears, DiskSpace space) {
        this.tables = tables;
        this.clears = clears;
        this.space = space;
    }

    /** Sets the source of the time, in epoch milliseconds, before which expired values are garbage. */
    public void setExpiryCutoff(LongSupplier cutoff) {
        expiryCutoff = cutoff;
    }

    long expiryCutoffMillis() {
        return expiryCutoff.getAsLong();
    }

    /** Replaces the entry's value with a stub if it expired before the cutoff and the stub is smaller. */
    static KeyedCell withoutExpiredValue(KeyedCell entry, long cutoffMillis) {
        return entry.cell() instanceof Cell.Live live && expiredBytes(Point.of(entry.key(), live), cutoffMillis) > 0
                ? new KeyedCell(entry.key(), ExpiredStub.of(live))
                : entry;
    }

    private static int expiredBytes(Point point, long cutoffMillis) {
        boolean isExpired = point.expiresAtMillis() >= 0 && point.expiresAtMillis() < cutoffMillis;
        return isExpired ? Math.max(0, point.valueBytes() - ExpiredStub.VALUE_BYTES) : 0;
    }

    /** Returns whether the SSTables are large enough to be checked for garbage. */
    public boolean isWorthChecking() {
        return totalBytes(tables.tables()) >= MIN_BYTES;
    }

    private static long totalBytes(List<SsTable> tables) {
        return tables.stream()
                .mapToLong(table -> table.stats().sample().totalBytes())
                .sum();
    }

    /**
     * Returns whether a shard's memtables replace many bytes of the SSTables with fewer. Does not block.
     *
     * @param memtables returns a key's cell in the shard's memtables, or null
     * @param shards the number of shards, which share the allowance equally
     */
    public boolean isWorthFlushing(Function<Key, @Nullable Cell> memtables, int shards) {
        List<SsTable> live = tables.tables();
        long cutoffMillis = expiryCutoffMillis();
        double freedBytes = 0;
        for (SsTable table : live) {
            CellSample sample = table.stats().sample();
            for (Point point : sample.points()) {
                Cell cell = memtables.apply(point.key());
                if (cell != null && cell.version().isAfter(point.version())) {
                    Point newer = Point.of(point.key(), cell);
                    double remainingBytes = newer.bytes() - expiredBytes(newer, cutoffMillis);
                    // The limit keeps one small value that has become huge from outweighing all deletions.
                    freedBytes += sample.strideBytes() * Math.max(-1, 1 - remainingBytes / point.bytes());
                }
            }
        }
        return freedBytes * shards >= Math.max(MIN_BYTES, MAX_UNFLUSHED_SHARE * totalBytes(live));
    }

    /** Returns the SSTables to compact, or an empty list if there is too little garbage. Performs blocking I/O. */
    List<SsTable> select() throws IOException {
        List<SsTable> live = tables.tables().stream().filter(SsTable::acquire).toList();
        try {
            List<Estimate> estimates = new ArrayList<>();
            double garbageBytes = 0;
            for (SsTable table : live) {
                Estimate estimate = estimate(table, live);
                estimates.add(estimate);
                garbageBytes += estimate.share() * table.stats().sample().totalBytes();
            }
            boolean isUrgent = space.isReserveInUse();
            if (garbageBytes < Math.max(MIN_BYTES, isUrgent ? 0 : MIN_TOTAL_SHARE * totalBytes(live))) {
                return List.of();
            }
            Set<SsTable> inputs = inputsThatFit(
                    estimates, isUrgent ? MIN_TABLE_SHARE_BELOW_FLOOR : MIN_TABLE_SHARE, space.spareBytes());
            return live.stream().filter(inputs::contains).toList();
        } finally {
            live.forEach(SsTable::release);
        }
    }

    /**
     * Returns whether merging these SSTables would drop a large share of their bytes. Ignores cleared cells, because
     * eviction by age deletes whole SSTables for free as long as their cells have similar ages. Performs blocking I/O.
     */
    boolean isWorthMerging(List<SsTable> candidates) throws IOException {
        List<SsTable> inputs = candidates.stream().filter(SsTable::acquire).toList();
        try {
            double garbageBytes = 0;
            for (SsTable table : inputs) {
                Estimate estimate = estimate(table, inputs);
                garbageBytes += (estimate.share() - estimate.clearedShare())
                        * table.stats().sample().totalBytes();
            }
            return garbageBytes >= MIN_TABLE_SHARE * totalBytes(inputs);
        } finally {
            inputs.forEach(SsTable::release);
        }
    }

    /** Selects SSTables, starting with the highest share of garbage, as long as the disk has space for the output. */
    private static Set<SsTable> inputsThatFit(List<Estimate> estimates, double minShare, long freeBytes) {
        estimates.sort(Comparator.comparingDouble(Estimate::share).reversed());
        Set<SsTable> selected = Set.of();
        for (Estimate candidate : estimates) {
            Set<SsTable> inputs = new HashSet<>(selected);
            inputs.addAll(candidate.inputs());
            double outputBytes = estimates.stream()
                    .filter(it -> inputs.contains(it.table()))
                    .mapToDouble(it ->
                            it.table().stats().fileBytes() * (inputs.containsAll(it.inputs()) ? 1 - it.share() : 1))
                    .sum();
            if (candidate.share() >= minShare && outputBytes < freeBytes) {
                selected = inputs;
            }
        }
        return selected;
    }

    private Estimate estimate(SsTable table, List<SsTable> live) throws IOException {
        long cutoffMillis = expiryCutoffMillis();
        List<Point> points = table.stats().sample().points();
        Set<SsTable> inputs = new HashSet<>(Set.of(table));
        double garbagePoints = 0;
        double clearedPoints = 0;
        for (Point point : points) {
            if (clears.hides(point.key(), point.version())) {
                garbagePoints++;
                clearedPoints++;
                continue;
            }
            SsTable newer = findSuperseding(point, table, live);
            if (newer == null) {
                garbagePoints += (double) expiredBytes(point, cutoffMillis) / point.bytes();
            } else {
                garbagePoints++;
                inputs.add(newer);
            }
        }
        int count = Math.max(1, points.size());
        return new Estimate(table, garbagePoints / count, clearedPoints / count, inputs);
    }

    /** Returns an SSTable with a newer cell of the key, or with a later copy of the same cell, or null. */
    private static @Nullable SsTable findSuperseding(Point point, SsTable table, List<SsTable> live)
            throws IOException {
        long hash = KeyHash.of(point.key());
        for (SsTable other : live) {
            if (other.number() != table.number()
                    && other.hasTimestampAtLeast(point.version().timestamp())
                    && other.mightContain(point.key(), hash)) {
                Version version = other.versionOf(point.key());
                int order = version == null ? -1 : version.compareTo(point.version());
                if (order > 0 || (order == 0 && other.number() > table.number())) {
                    return other;
                }
            }
        }
        return null;
    }
}

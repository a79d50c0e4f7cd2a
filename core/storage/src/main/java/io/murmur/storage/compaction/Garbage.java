package io.murmur.storage.compaction;

import io.murmur.model.Cell;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.Version;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.runtime.DiskSpace;
import io.murmur.storage.sstable.CellSample;
import io.murmur.storage.sstable.CellSample.Point;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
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

    /** An SSTable with less garbage is not rewritten. */
    private static final double MIN_TABLE_SHARE = 0.2;

    private static final double MIN_TABLE_SHARE_BELOW_FLOOR = 0.05;

    /** Share of all bytes that memtables may turn into garbage before they are flushed. */
    private static final double MAX_UNFLUSHED_SHARE = 0.05;

    /** Bounds the lookups of one check, however many SSTables there are. */
    private static final int MAX_POINTS = 8192;

    private final SsTableSet tables;
    private final RangeTombstoneIndex clears;
    private final DiskSpace space;
    private volatile LongSupplier expiryCutoff = () -> 0;

    /**
     * The garbage of one SSTable.
     *
     * @param share the fraction of its bytes that is garbage
     * @param clearedShare the part of that fraction that range tombstones hide
     */
    private record Estimate(SsTable table, double share, double clearedShare) {
        double bytes() {
            return share * table.stats().sample().totalBytes();
        }
    }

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
        return entry.cell() instanceof Cell.Live live
                        && live.expiresAtMillis() < cutoffMillis
                        && expiredBytes(Point.of(entry.key(), live), cutoffMillis) > 0
                ? new KeyedCell(entry.key(), ExpiredStub.of(live, ExpiringValue.causeOf(live)))
                : entry;
    }

    private static int expiredBytes(Point point, long cutoffMillis) {
        boolean isExpired = point.expiresAtMillis() >= 0 && point.expiresAtMillis() < cutoffMillis;
        return isExpired ? Math.max(0, point.valueBytes() - ExpiredStub.VALUE_BYTES) : 0;
    }

    /** Returns whether the SSTables are large enough to be checked for garbage. */
    public boolean isWorthChecking() {
        return SsTable.cellBytes(tables.tables()) >= MIN_BYTES;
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
        return freedBytes * shards >= Math.max(MIN_BYTES, MAX_UNFLUSHED_SHARE * SsTable.cellBytes(live));
    }

    /** Returns the SSTables to rewrite, most garbage first, or none if there is too little. Performs blocking I/O. */
    List<SsTable> select() throws IOException {
        List<SsTable> live = tables.tables();
        List<Estimate> estimates = estimate(live, live);
        boolean isUrgent = space.isReserveInUse();
        if (estimates.stream().mapToDouble(Estimate::bytes).sum()
                < Math.max(MIN_BYTES, isUrgent ? 0 : MIN_TOTAL_SHARE * SsTable.cellBytes(live))) {
            return List.of();
        }
        return estimates.stream()
                .filter(it -> it.share() >= (isUrgent ? MIN_TABLE_SHARE_BELOW_FLOOR : MIN_TABLE_SHARE))
                .sorted(Comparator.comparingDouble(Estimate::share).reversed())
                .map(Estimate::table)
                .toList();
    }

    /**
     * Returns whether merging these SSTables would drop a large share of their bytes. Ignores cleared cells, because
     * eviction by age deletes whole SSTables for free as long as their cells have similar ages. Performs blocking I/O.
     */
    boolean isWorthMerging(List<SsTable> inputs) throws IOException {
        double garbageBytes = estimate(inputs, inputs).stream()
                .mapToDouble(it -> (it.share() - it.clearedShare())
                        * it.table().stats().sample().totalBytes())
                .sum();
        return garbageBytes >= MIN_TABLE_SHARE * SsTable.cellBytes(inputs);
    }

    /** Returns the share of the inputs' bytes that remains if they are compared with these SSTables. Performs blocking I/O. */
    double remainingShare(List<SsTable> inputs, List<SsTable> compared) throws IOException {
        return 1
                - estimate(inputs, compared).stream()
                                .mapToDouble(Estimate::bytes)
                                .sum()
                        / Math.max(1, SsTable.cellBytes(inputs));
    }

    private List<Estimate> estimate(List<SsTable> inputs, List<SsTable> compared) throws IOException {
        List<SsTable> acquired = compared.stream().filter(SsTable::acquire).toList();
        try {
            int step = 1
                    + inputs.stream()
                                    .mapToInt(table ->
                                            table.stats().sample().points().size())
                                    .sum()
                            / MAX_POINTS;
            List<Estimate> estimates = new ArrayList<>();
            for (SsTable table : inputs) {
                estimates.add(estimate(table, step, acquired));
            }
            return estimates;
        } finally {
            acquired.forEach(SsTable::release);
        }
    }

    private Estimate estimate(SsTable table, int step, List<SsTable> compared) throws IOException {
        long cutoffMillis = expiryCutoffMillis();
        List<Point> points = table.stats().sample().points();
        double garbagePoints = 0;
        double clearedPoints = 0;
        for (int index = 0; index < points.size(); index += step) {
            Point point = points.get(index);
            if (clears.hides(point.key(), point.version())) {
                garbagePoints++;
                clearedPoints++;
            } else {
                garbagePoints += isSuperseded(point, table, compared)
                        ? 1
                        : (double) expiredBytes(point, cutoffMillis) / point.bytes();
            }
        }
        int count = Math.max(1, Math.ceilDiv(points.size(), step));
        return new Estimate(table, garbagePoints / count, clearedPoints / count);
    }

    /** Returns whether an SSTable has a newer cell of the key, or a later copy of the same cell. */
    private static boolean isSuperseded(Point point, SsTable table, List<SsTable> compared) throws IOException {
        long hash = KeyHash.of(point.key());
        for (SsTable other : compared) {
            if (other.number() != table.number()
                    && other.hasTimestampAtLeast(point.version().timestamp())
                    && other.mightContain(point.key(), hash)) {
                Version version = other.versionOf(point.key());
                int order = version == null ? -1 : version.compareTo(point.version());
                if (order > 0 || (order == 0 && other.number() > table.number())) {
                    return true;
                }
            }
        }
        return false;
    }
}

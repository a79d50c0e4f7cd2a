package io.murmur.storage.runtime;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** Metrics of a store since it was opened. Thread-safe. */
public final class StoreCounters {

    private final LongAdder writes = new LongAdder();
    private final LongAdder logGroups = new LongAdder();
    private final LongAdder logBytes = new LongAdder();
    private final DurationHistogram logSyncs = new DurationHistogram();
    private final LongAdder rowCacheHits = new LongAdder();
    private final LongAdder memtableHits = new LongAdder();
    private final LongAdder sstableReads = new LongAdder();
    private final LongAdder bloomSkips = new LongAdder();
    private final LongAdder flushes = new LongAdder();
    private final LongAdder compactions = new LongAdder();
    private final LongAdder deletedTables = new LongAdder();
    private final LongAdder purged = new LongAdder();
    private final LongAdder rejectedWrites = new LongAdder();
    private final LongAdder tablesScrubbed = new LongAdder();
    private final LongAdder sstableFaults = new LongAdder();
    private final AtomicLong memtableBytes = new AtomicLong();
    private final AtomicLong tables = new AtomicLong();
    private final AtomicLong tableBytes = new AtomicLong();
    private final AtomicLong logSegments = new AtomicLong();

    /** Returns the number of writes that were admitted. */
    public long writes() {
        return writes.sum();
    }

    /** Returns the number of writes that were rejected. */
    public long rejectedWrites() {
        return rejectedWrites.sum();
    }

    /** Returns the number of reads answered by the row cache. */
    public long rowCacheHits() {
        return rowCacheHits.sum();
    }

    /** Returns the number of reads answered by memtables. */
    public long memtableHits() {
        return memtableHits.sum();
    }

    /** Returns the number of look-ups in SSTables. */
    public long sstableReads() {
        return sstableReads.sum();
    }

    /** Returns how often a Bloom filter ruled out an SSTable. */
    public long bloomSkips() {
        return bloomSkips.sum();
    }

    /** Returns the number of memtables written as SSTables. */
    public long flushes() {
        return flushes.sum();
    }

    /** Returns the number of SSTables that have been deleted. */
    public long deletedTables() {
        return deletedTables.sum();
    }

    /** Returns the number of completed compactions. */
    public long compactions() {
        return compactions.sum();
    }

    /** Returns the number of SSTables whose checksum was verified in the background. */
    public long tablesScrubbed() {
        return tablesScrubbed.sum();
    }

    /** Returns the number of SSTables found damaged. */
    public long sstableFaults() {
        return sstableFaults.sum();
    }

    /** Returns the number of tombstones, expired cells and cleared cells that compactions have dropped. */
    public long purged() {
        return purged.sum();
    }

    /** Returns the number of group commits. */
    public long logGroups() {
        return logGroups.sum();
    }

    /** Returns the number of bytes written to the commit log. */
    public long logBytes() {
        return logBytes.sum();
    }

    /** Returns the durations of the commit log's fsyncs. */
    public DurationHistogram logSyncs() {
        return logSyncs;
    }

    /** Returns the current number of commit log segments. */
    public long logSegments() {
        return logSegments.get();
    }

    /** Returns the current size of all memtables, in bytes. */
    public long memtableBytes() {
        return memtableBytes.get();
    }

    /** Returns the current number of SSTables. */
    public long tables() {
        return tables.get();
    }

    /** Returns the current size of all SSTables, in bytes. */
    public long tableBytes() {
        return tableBytes.get();
    }

    public void recordWrite() {
        writes.increment();
    }

    public void recordRejectedWrite() {
        rejectedWrites.increment();
    }

    public void recordRowCacheHit() {
        rowCacheHits.increment();
    }

    public void recordMemtableHit() {
        memtableHits.increment();
    }

    public void recordSsTableRead() {
        sstableReads.increment();
    }

    public void recordBloomSkip() {
        bloomSkips.increment();
    }

    public void recordFlush() {
        flushes.increment();
    }

    public void recordCompaction() {
        compactions.increment();
    }

    public void recordDeletedTable() {
        deletedTables.increment();
    }

    public void recordTableScrubbed() {
        tablesScrubbed.increment();
    }

    public void recordDamagedTable() {
        sstableFaults.increment();
    }

    public void recordPurged(long cells) {
        purged.add(cells);
    }

    public void recordLogGroup(long bytes) {
        logGroups.increment();
        logBytes.add(bytes);
    }

    public void recordLogSync(long nanos) {
        logSyncs.record(nanos);
    }

    public void updateLogSegments(int count) {
        logSegments.set(count);
    }

    public void updateMemtableBytes(long bytes) {
        memtableBytes.set(bytes);
    }

    public void updateTables(int count, long bytes) {
        tables.set(count);
        tableBytes.set(bytes);
    }
}

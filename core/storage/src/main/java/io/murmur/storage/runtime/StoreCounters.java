package io.murmur.storage.runtime;

import io.murmur.model.stats.DurationHistogram;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** Metrics of a store since it was opened. Thread-safe. */
@SuppressWarnings("EnumOrdinal") // The indexes never leave this object.
public final class StoreCounters {

    private final LongAdder[] counts =
            Stream.generate(LongAdder::new).limit(StoreCounter.values().length).toArray(LongAdder[]::new);
    private final DurationHistogram logSyncs = new DurationHistogram();
    private final AtomicLong memtableBytes = new AtomicLong();
    private final AtomicLong tables = new AtomicLong();
    private final AtomicLong tableBytes = new AtomicLong();
    private final AtomicLong logSegments = new AtomicLong();

    public long get(StoreCounter counter) {
        return counts[counter.ordinal()].sum();
    }

    public void increment(StoreCounter counter) {
        add(counter, 1);
    }

    public void add(StoreCounter counter, long amount) {
        counts[counter.ordinal()].add(amount);
    }

    /** Returns a copy of the durations of the commit log's fsyncs. */
    public synchronized DurationHistogram logSyncs() {
        return new DurationHistogram().add(logSyncs);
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

    public void recordLogGroup(long bytes) {
        increment(StoreCounter.LOG_GROUPS);
        add(StoreCounter.LOG_BYTES, bytes);
    }

    public synchronized void recordLogSync(long nanos) {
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

package io.murmur.storage;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** Counters of what a store has done since it was opened, for metrics. Safe from any thread. */
public final class StoreCounters {

    public final LongAdder writes = new LongAdder();
    public final LongAdder logGroups = new LongAdder();
    public final LongAdder logBytes = new LongAdder();
    /** Fsyncs of the commit log. */
    public final Durations logSyncs = new Durations();

    public final LongAdder rowCacheHits = new LongAdder();
    public final LongAdder memtableHits = new LongAdder();
    public final LongAdder sstableReads = new LongAdder();
    public final LongAdder bloomSkips = new LongAdder();
    public final LongAdder flushes = new LongAdder();
    public final LongAdder compactions = new LongAdder();
    /** Dead cells that a compaction has dropped. */
    public final LongAdder purged = new LongAdder();

    public final LongAdder refusedWrites = new LongAdder();
    public final LongAdder tablesScrubbed = new LongAdder();
    public final LongAdder sstableFaults = new LongAdder();
    public final AtomicLong memtableBytes = new AtomicLong();
    public final AtomicLong tables = new AtomicLong();
    public final AtomicLong tableBytes = new AtomicLong();
    public final AtomicLong logSegments = new AtomicLong();

    StoreCounters() {}
}

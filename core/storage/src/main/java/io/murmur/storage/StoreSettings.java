package io.murmur.storage;

import java.time.Duration;
import java.util.function.IntUnaryOperator;

/**
 * Configures a {@link ReplicaStore}.
 *
 * @param shards number of shards, at least 1; may change between restarts
 * @param shardOfSlot maps a slot to its shard
 * @param memtableBytes size at which a shard's memtable is flushed
 * @param rowCacheBytes total size of the row caches of all shards
 * @param logSegmentBytes size at which the commit log starts a new segment
 * @param maxLogSegments upper bound of the log's length, which grows with the SSTables
 * @param syncInterval fsync interval for caches with {@link io.murmur.model.Durability#INTERVAL}
 * @param maxPendingBytes per-shard limit on writes queued for the commit log, above which writes are rejected
 * @param freeDiskFloor writes that add data are rejected while less than this fraction of the disk is free
 * @param purgeInterval minimum delay between raising a purge boundary and dropping the tombstones before it; each such
 *     round flushes all memtables
 */
public record StoreSettings(
        int shards,
        IntUnaryOperator shardOfSlot,
        long memtableBytes,
        long rowCacheBytes,
        int logSegmentBytes,
        int maxLogSegments,
        Duration syncInterval,
        long maxPendingBytes,
        double freeDiskFloor,
        Duration purgeInterval) {

    /** A shard rejects writes while this many memtables are waiting to be flushed. */
    public static final int MAX_FROZEN_MEMTABLES = 6;

    public static final Duration DEFAULT_PURGE_INTERVAL = Duration.ofMinutes(5);

    private static final long MIN_LOG_BYTES = 24 << 20;

    /** Limits the time of a replay. */
    private static final long MAX_LOG_BYTES = 512 << 20;

    /** Additional minimum for each shard, because each flush writes one SSTable per shard. */
    private static final long MIN_LOG_BYTES_PER_SHARD = 8 << 20;

    /** Returns the default settings. */
    public static StoreSettings of(int shards, IntUnaryOperator shardOfSlot) {
        return new StoreSettings(
                shards,
                shardOfSlot,
                64L << 20,
                256L << 20,
                8 << 20,
                64,
                Duration.ofMillis(100),
                64L << 20,
                0.05,
                DEFAULT_PURGE_INTERVAL);
    }

    /**
     * Returns the number of log segments above which the oldest memtables are flushed regardless of size. A short log
     * saves disk space, but causes more flushes and compactions. It therefore grows to half the size of the SSTables.
     */
    int logSegments(long tableBytes) {
        long bytes =
                Math.max(MIN_LOG_BYTES + shards * MIN_LOG_BYTES_PER_SHARD, Math.min(MAX_LOG_BYTES, tableBytes / 2));
        return (int) Math.min(Math.ceilDiv(bytes, logSegmentBytes), maxLogSegments);
    }
}

package io.murmur.node.memory;

import io.murmur.spi.HeapShare;
import io.murmur.storage.StoreSettings;
import java.util.Arrays;

/**
 * Divides the setting {@code memory} among the heap, direct buffers and the JVM itself. {@link HeapShare} divides the
 * heap further.
 *
 * <p>The row cache and the buffers of slow clients count both as heap and as direct memory, because the size of the
 * values decides where they are. The operating system caches SSTables in the memory that they leave unused.
 *
 * @param heapBytes the heap that the node may use
 * @param memtableBytes the size at which a shard's memtable is flushed
 * @param rowCacheBytes the size of the row caches of all shards
 */
public record MemoryPlan(long heapBytes, int shards, long memtableBytes, long rowCacheBytes) {

    /** The smallest memory in which all limits fit. */
    public static final long MIN_MEMORY_BYTES = 512L << 20;

    /** Classes, compiled code, the JIT compiler and thread stacks. */
    private static final long JVM_BYTES = 144L << 20;

    /** The direct buffers of sockets and of the commit log, in the smallest node. */
    private static final long IO_BUFFER_BYTES = 16L << 20;

    /** The live heap of an empty node. */
    private static final long EMPTY_NODE_BYTES = 24L << 20;

    /** A shard's tables of a fixed maximum size, mainly those of recent writes and proposals. */
    private static final long SHARD_TABLE_BYTES = 16L << 20;

    private static final long HEAP_BYTES_PER_SHARD = 256L << 20;
    private static final long MAX_DEFAULT_MEMTABLE_BYTES = 64L << 20;

    /** Returns the largest heap whose plan fits in the memory, but at least about half of the memory. */
    public static long heapBytesFor(long memoryBytes) {
        // The JVM would round up a size that is not a multiple of G1's region size.
        long step = Long.highestOneBit(memoryBytes) / 256;
        long heapBytes = memoryBytes / 2 / step * step;
        while (memoryBytesFor(heapBytes + step) <= memoryBytes) {
            heapBytes += step;
        }
        return heapBytes;
    }

    /** Returns the memory that a node with this heap may use. A single shard leaves the largest row cache. */
    public static long memoryBytesFor(long heapBytes) {
        return of(heapBytes, 1).totalBytes();
    }

    /** Returns the default number of shards. One core is left for the commit log, compaction and garbage collection. */
    public static int defaultShards(long heapBytes, int cores) {
        return Math.clamp(Math.min(cores - 1, heapBytes / HEAP_BYTES_PER_SHARD), 1, 256);
    }

    /** Returns the default plan for a heap. */
    public static MemoryPlan of(long heapBytes, int shards) {
        long memtableBytes = HeapShare.MEMTABLES.of(heapBytes) / StoreSettings.MAX_FROZEN_MEMTABLES / shards;
        return of(heapBytes, shards, Math.min(MAX_DEFAULT_MEMTABLE_BYTES, memtableBytes));
    }

    /**
     * Returns a plan whose row cache takes the remaining heap, but at most half of the whole heap. It has at least a
     * sixteenth together with the read leases.
     */
    public static MemoryPlan of(long heapBytes, int shards, long memtableBytes) {
        long remaining = heapBytes - new MemoryPlan(heapBytes, shards, memtableBytes, 0).neededHeapBytes();
        long minBytes = heapBytes / 16 - HeapShare.READ_LEASES.of(heapBytes);
        return new MemoryPlan(heapBytes, shards, memtableBytes, Math.clamp(remaining, minBytes, heapBytes / 2));
    }

    /** Returns the size of a share in bytes. */
    public long bytes(HeapShare share) {
        return share.of(heapBytes);
    }

    /** Returns the heap that the node needs when all its components are at their limits. */
    public long neededHeapBytes() {
        long shares = Arrays.stream(HeapShare.values()).mapToLong(this::bytes).sum();
        long memtables = memtableBytes * StoreSettings.MAX_FROZEN_MEMTABLES * shards;
        long memtablesBeyondShare = Math.max(0, memtables - bytes(HeapShare.MEMTABLES));
        long garbage = heapBytes / 16;
        return EMPTY_NODE_BYTES + shards * SHARD_TABLE_BYTES + shares + memtablesBeyondShare + rowCacheBytes + garbage;
    }

    /** Returns the direct memory that the node needs when all its components are at their limits. */
    long directBytes() {
        return rowCacheBytes + bytes(HeapShare.CLIENT_BUFFERS) + IO_BUFFER_BYTES + heapBytes / 32;
    }

    /** Returns the memory of the whole process. */
    long totalBytes() {
        long collectorTables = heapBytes / 16;
        return heapBytes + directBytes() + JVM_BYTES + collectorTables;
    }
}

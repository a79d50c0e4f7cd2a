package io.murmur.node.memory;

/**
 * Divides the heap among the components that hold values, so that there is headroom even when all of them are full. A
 * nearly full heap causes constant garbage collection, and large values need contiguous space.
 *
 * @param heapBytes the JVM's maximum heap size
 * @param shards the number of shards among which per-shard limits are divided
 */
public record HeapShares(long heapBytes, int shards) {

    /**
     * Memtables per shard: one active and up to four waiting to be flushed. Small values may fill two more when
     * flushing falls behind.
     */
    private static final int MEMTABLES_PER_SHARD = 5;

    /** Returns the shares of the heap of this JVM. */
    public static HeapShares ofThisJvm(int shards) {
        return new HeapShares(Runtime.getRuntime().maxMemory(), shards);
    }

    /** Returns the cap on the default row cache size, across all shards. */
    public long rowCacheBytes() {
        return heapBytes / 6;
    }

    /**
     * Returns the largest configurable row cache size. Large values are cached on the heap. The others use direct
     * memory, which is limited to the heap size and shared with network buffers.
     */
    public long maxRowCacheBytes() {
        return heapBytes / 2;
    }

    /** Returns the size of the cache for pages of large collections. The page sweeper may use as much again. */
    public long pageCacheBytes() {
        return heapBytes / 16;
    }

    /** Returns the cap on the default size of one memtable. */
    public long memtableBytes() {
        return heapBytes / 3 / MEMTABLES_PER_SHARD / shards;
    }

    /**
     * Returns the limit for one shard's writes that are queued for the commit log. The batch being written may use the
     * same amount again.
     */
    public long logBytes() {
        return heapBytes / 16 / shards;
    }

    /**
     * Returns the limit for all large client requests in flight. It is lower than the commit log's limit, because the
     * log also receives replicated writes from the clients of other nodes.
     */
    public long requestBytes() {
        return heapBytes / 24;
    }

    /**
     * Returns the limit for pub/sub messages queued for other nodes. It exceeds {@link #requestBytes}, so that the
     * queue can hold all large messages that publishers have in flight.
     */
    public long pubSubBytes() {
        return heapBytes / 12;
    }

    /**
     * Returns the limit for the buffers of all slow clients together. Most of them are in direct memory, whose default
     * limit is the heap size.
     */
    public long clientBufferBytes() {
        return heapBytes / 4;
    }
}

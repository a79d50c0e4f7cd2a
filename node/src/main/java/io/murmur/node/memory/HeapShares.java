package io.murmur.node.memory;

/**
 * Shares of the heap for the parts of a node that hold values, so that all of them together leave some of it free even when each is full.
 * A heap that is nearly full is collected all the time, and values of megabytes need room in one piece.
 *
 * @param heapBytes the largest heap that the JVM may have
 * @param shards how many event loops share what is for each of them
 */
public record HeapShares(long heapBytes, int shards) {

    /** One is written to; up to four wait for their flush, and two more of short values when those fall behind. */
    private static final int MEMORY_TABLES = 5;

    /** Returns the shares of the heap of this JVM. */
    public static HeapShares ofThisJvm(int shards) {
        return new HeapShares(Runtime.getRuntime().maxMemory(), shards);
    }

    /** Returns the most that recently used values may take, over all shards. */
    public long rowCacheBytes() {
        return heapBytes / 6;
    }

    /** Returns the most that they may be set to. Long values are on the heap; the others are beside it, where the JVM allows as much, and connections need some of that. */
    public long maxRowCacheBytes() {
        return heapBytes / 2;
    }

    /** Returns the most that one memtable of a shard may take. */
    public long memtableBytes() {
        return heapBytes / 3 / MEMORY_TABLES / shards;
    }

    /** Returns the most that writes of one shard may take that wait for the commit log: as many again are being written. */
    public long logBytes() {
        return heapBytes / 16 / shards;
    }

    /**
     * Returns the most that long requests of all clients may take until they are answered. Each is written by several owners, and each node
     * gets what the clients of others write: so it is less than what may wait for the log.
     */
    public long requestBytes() {
        return heapBytes / 24;
    }

    /** Returns the limit for pub/sub messages that wait for other nodes. It exceeds {@link #requestBytes}, which limits the long messages of waiting publishers. */
    public long pubSubBytes() {
        return heapBytes / 12;
    }

    /** Returns the limit for the buffers of all slow clients together. Most of them are in direct memory, whose default limit is the heap size. */
    public long clientBufferBytes() {
        return heapBytes / 4;
    }
}

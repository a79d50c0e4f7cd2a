package io.murmur.spi;

/**
 * Divides a node's heap among the components whose memory grows with the load. Each share is for the whole node. The row
 * cache gets what the shares and the node's fixed structures leave (docs/design/performance.md#memory-limits).
 *
 * <p>Four parts of the smallest supported heap hold one value of 8 MiB.
 */
public enum HeapShare {
    /** Memtables, including those that wait to be flushed. */
    MEMTABLES(16),
    /** Writes that are queued for the commit log, or are being logged. */
    COMMIT_LOG(6),
    /** The Bloom filters of the SSTables. This share is only reserved, because the number of keys has no limit. */
    BLOOM_FILTERS(1),

    /** Client requests of 64 KiB or more that are in flight. */
    LARGE_REQUESTS(4),
    /** Pipelined Redis commands in flight, and replies that wait for earlier ones. The small requests of Java clients have a limit of the same size. */
    PIPELINES(1),
    /** The memory of running scripts, transactions and commands on many keys; see also {@link #maxCommandBytes}. */
    WORKING_MEMORY(4),
    /** Large replies that Redis clients have not read. */
    LARGE_REPLIES(4),
    /**
     * The buffers of slow clients, which may instead be in direct memory. Up to half of it holds the state of
     * connections, such as subscriptions and the commands queued by {@code MULTI}.
     */
    CLIENT_BUFFERS(16),
    /** Messages queued for other nodes. Exceeds {@link #LARGE_REQUESTS}, so that all messages in flight fit. */
    PUB_SUB(5),
    /** The source code of cached scripts. Idle Lua interpreters have a limit of the same size. */
    SCRIPTS(2),

    /** Cached pages of large collections. */
    PAGE_CACHE(3),
    /** The collections that are checked for unreachable pages. */
    PAGE_SWEEPS(1),
    /** Pages that running commands hold. */
    PINNED_PAGES(4),
    /** Pages that are being fetched from replicas. */
    PAGE_FETCHES(4),
    /** Uncommitted changes that are kept between the requests of Java transactions. */
    PREVIEWS(1),
    /** Small collections in decoded form. */
    DECODED_COLLECTIONS(1),

    /** The keys and file positions of hints. */
    HINT_INDEX(4),
    /** Hints that wait to be written. */
    HINT_WRITES(2),
    /** Completed writes that a replica has yet to acknowledge. */
    LATE_WRITES(1),
    /** Requests that wait for a newer ring. */
    PARKED_REQUESTS(1),

    /** The Paxos promises of replicas. */
    PROMISES(1),
    /** Read leases, half for those that the node holds and half for those that it has granted. */
    READ_LEASES(2),
    /** The ballots and cells with which coordinators skip the prepare phase. */
    PREPARED_BALLOTS(1),
    /** The ids and small results of recent operations, for retries. */
    PROPOSAL_HISTORY(3),
    /** The large results of recent operations, for retries. */
    LARGE_RESULTS(2),

    /** The changed keys that change-feed consumers have yet to read. */
    CHANGED_KEYS(2),
    /** The values of the latest of those changes. */
    CHANGED_VALUES(1),
    /** The changed keys that near caches have yet to read. */
    INVALIDATIONS(1),
    /** The keys of {@code CLIENT TRACKING}. */
    TRACKED_KEYS(1);

    /** A heap whose shares suffice for most loads. Beyond it they grow slowly, which leaves more to the row cache. */
    public static final long AMPLE_HEAP_BYTES = 3L << 30;

    private static final int PARTS_OF_HEAP = 128;
    private static final int SLOW_GROWTH_DIVISOR = 4;

    private final int parts;

    HeapShare(int parts) {
        this.parts = parts;
    }

    /** Returns the size of this share in bytes. */
    public long of(long heapBytes) {
        long divided = Math.min(heapBytes, AMPLE_HEAP_BYTES + (heapBytes - AMPLE_HEAP_BYTES) / SLOW_GROWTH_DIVISOR);
        return divided / PARTS_OF_HEAP * parts;
    }

    /** Returns the {@link #WORKING_MEMORY} that one command at a time may use. */
    public static long maxCommandBytes(long heapBytes) {
        return heapBytes / 8;
    }
}

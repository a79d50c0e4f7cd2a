package io.murmur.redis.backend;

import io.murmur.model.Clock;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.sketch.HotKeySketch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * The configuration and statistics of this node, mostly for {@code INFO} and {@code CONFIG}. All methods are
 * thread-safe and do not block. Futures complete on any event loop.
 */
public interface NodeInfo {

    /** Returns the node's identity and the settings that do not change while it runs. */
    Profile profile();

    /**
     * Returns 40 hexadecimal digits that identify the cluster or else this node, also across restarts. A node without a
     * ring identifies itself.
     */
    String serverId(boolean ofCluster);

    Clock clock();

    /** Returns the cache definitions, which change while the node runs. */
    Caches caches();

    /** Returns whether the node reports itself ready for clients. */
    boolean isReady();

    /** Returns false while the disk is full or hangs, or if the last write to the commit log has failed. */
    boolean isDiskWritable();

    /** Returns the resident size of the process, or nothing outside Linux. */
    OptionalLong residentBytes();

    /** Returns the highest {@link #residentBytes} so far. */
    OptionalLong peakResidentBytes();

    /** Returns the CPU time that the process has used, or nothing outside Linux. */
    Optional<CpuTime> cpuTime();

    /** Returns the size of the keys and values on disk and in memtables. */
    long storedBytes();

    /** Returns how many reads of this node's storage were answered from memory. */
    long memoryHits();

    /** Returns how many reads of this node's storage went to a file. */
    long memoryMisses();

    /** Returns the estimated number and size of the keys stored on this node, by cache name. */
    CompletableFuture<Map<String, StoredKeys>> keys();

    /** Like {@link #keys()}, for the partitions that consist of the given slots. */
    CompletableFuture<Map<String, StoredKeys>> keys(BitSet slots);

    /** Returns this node's hit, miss, expiry and eviction counts and cache sizes, by cache name. */
    CompletableFuture<Map<String, Usage>> cacheUsage();

    /** Returns the hot-key sketch of the calling thread, which must be the event loop of a connection. */
    HotKeySketch hotKeysOfThisLoop();

    /** Returns the number of requests in flight that this node coordinates. */
    CompletableFuture<Long> pendingRequests();

    /**
     * The fixed nodeInfo about a node.
     *
     * @param release the version of Murmur
     * @param host the address that the node listens on
     * @param data the data directory
     */
    record Profile(
            NodeId id,
            String name,
            String cluster,
            String release,
            String host,
            Path data,
            int shards,
            Limits limits,
            Duration readTimeout,
            Duration writeTimeout) {}

    /** The CPU time of a process in user mode and in the kernel. */
    record CpuTime(double userSeconds, double systemSeconds) {}

    /**
     * An estimate of the keys of one cache.
     *
     * @param bytes the size of the keys and their values
     * @param expiring how many of the keys have a TTL
     * @param meanTtlMillis the mean remaining TTL of those keys
     */
    record StoredKeys(long keys, long bytes, long expiring, long meanTtlMillis) {

        public static final StoredKeys NONE = new StoredKeys(0, 0, 0, 0);
    }

    /**
     * The usage statistics of one cache since the node started.
     *
     * @param bytes the size that eviction compares with the cache's limit; 0 for a cache without a limit
     */
    record Usage(CacheCounts counts, long bytes) {

        public static final Usage NONE = new Usage(CacheCounts.NONE, 0);
    }
}

package io.murmur.node.redis.server;

import io.murmur.cache.eviction.CacheUse;
import io.murmur.engine.KeyCount;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Facts that INFO and CONFIG tell of the node. From any thread. */
public interface NodeFacts {

    NodeId id();

    String name();

    String cluster();

    /** The software's. */
    String release();

    /** The port for Redis clients. */
    int respPort();

    /** The address it is on. */
    String host();

    Path data();

    int shards();

    int maxValueBytes();

    /** Whether clients may come. */
    boolean isReady();

    long wallMillis();

    /** Bytes of values and keys on disk and in memory. */
    long storedBytes();

    Caches caches();

    /** Returns how many keys this node itself holds, by cache; completes on any loop. */
    CompletableFuture<Map<String, KeyCount>> keys();

    /** Returns how caches are used through this node, by name; completes on any loop. */
    CompletableFuture<Map<String, CacheUse>> uses();

    /** Calls this node coordinates, that are under way; completes on any loop. */
    CompletableFuture<Long> pendingCalls();

    /** Reads of this node's own storage that memory answered, and those that it did not. */
    long memoryHits();

    long memoryMisses();
}

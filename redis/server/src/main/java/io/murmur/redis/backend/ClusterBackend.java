package io.murmur.redis.backend;

import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The cluster's topology, and operations that involve all nodes. All methods are thread-safe and do not block. */
public interface ClusterBackend {

    /** Returns the nodes and the ring as this node sees them now. Completes on any event loop. */
    CompletableFuture<RedisTopology> topology();

    /** Returns whether this node was cut off from most peers after a time on the monotonic clock. */
    boolean wasIsolatedSince(long nanos);

    /** Returns whether a client that connects from this address is given the nodes' external addresses. */
    boolean isExternalClient(SocketAddress client);

    /** Returns why this node cannot serve keys yet, or null if it can. Called for every command that uses keys. */
    @Nullable
    String notReadyBecause();

    /** Returns whether this node's disk, clock or data has a problem now. Does not block. */
    boolean hasFault();

    /**
     * Changes the settings of a cache on all nodes.
     *
     * @param settings each of the form {@code name=value}
     * @return an empty result on success, or else the reason for the failure
     */
    CompletableFuture<Optional<String>> alterCache(String cache, List<String> settings);

    /**
     * Creates the cache of a numbered database, with the settings of its parent.
     *
     * @return an empty result on success, or else the reason for the failure
     */
    CompletableFuture<Optional<String>> createDatabase(String cache);
}

package io.murmur.redis;

import io.murmur.cluster.HeapShare;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import java.util.OptionalInt;

/**
 * Configuration of the Redis port.
 *
 * @param port the TCP port, or 0 to pick a free port
 * @param clusterModePort the port for cluster clients, 0 to pick a free port, or empty if they use {@code port}
 * @param isClusterModePortDefault whether that port was not configured, so that a free port may replace it
 * @param externalClusterModePort the port that external cluster clients are given, or 0 for {@code clusterModePort}
 * @param cache the default cache of a new connection
 * @param maxConnections the maximum number of concurrent connections
 * @param routesByPrefix whether a key with the prefix {@code name:} is stored in the cache of that name
 * @param holdsSockets whether a helper process holds the client sockets, to close them cleanly if the node is killed
 * @param serialLevel the default level of atomic commands: SERIAL or LOCAL_SERIAL
 * @param heapBytes the node's heap, from which each {@link HeapShare} follows
 */
public record RespSettings(
        int port,
        OptionalInt clusterModePort,
        boolean isClusterModePortDefault,
        int externalClusterModePort,
        CacheSettings cache,
        int maxConnections,
        boolean routesByPrefix,
        boolean holdsSockets,
        Consistency serialLevel,
        long heapBytes) {}

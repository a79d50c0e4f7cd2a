package io.murmur.redis;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.ServerMode;
import io.murmur.spi.HeapShare;
import java.time.Duration;
import java.util.List;

/**
 * Configuration of the Redis ports.
 *
 * @param port the TCP port, or 0 to pick a free port
 * @param extraPorts the cluster-mode port and the Sentinel port, unless they are disabled
 * @param cache the default cache of a new connection
 * @param maxConnections the maximum number of concurrent connections
 * @param routesByPrefix whether a key with the prefix {@code name:} is stored in the cache of that name
 * @param holdsSockets whether a helper process holds the client sockets, to close them cleanly if the node is killed
 * @param serialLevel the default level of atomic commands: SERIAL or LOCAL_SERIAL
 * @param order the default order of commands on the standalone port
 * @param hintWindow the minimum time for which replicas keep a tombstone
 * @param heapBytes the node's heap, from which each {@link HeapShare} follows
 */
public record RespSettings(
        int port,
        List<ExtraPort> extraPorts,
        CacheSettings cache,
        int maxConnections,
        boolean routesByPrefix,
        boolean holdsSockets,
        Consistency serialLevel,
        CommandOrder order,
        Duration hintWindow,
        long heapBytes) {

    /**
     * A port for cluster clients or for Sentinel clients.
     *
     * @param setting the name of the port's setting, for error messages
     * @param port the TCP port, or 0 to pick a free port
     * @param isDefault whether the port was not configured, so that a free port may replace it
     * @param externalPort the port that external clients are given, or 0 for the listening port
     */
    public record ExtraPort(ServerMode mode, String setting, int port, boolean isDefault, int externalPort) {}
}

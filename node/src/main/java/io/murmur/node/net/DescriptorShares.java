package io.murmur.node.net;

import com.sun.management.UnixOperatingSystemMXBean;
import io.murmur.transport.AcceptLimit;
import java.lang.management.ManagementFactory;
import java.util.function.IntSupplier;

/**
 * Divides the file descriptors of the process. Storage and the links between nodes are reserved first. Each listening
 * port gets its own share of the rest, so that the clients of one port cannot lock out those of another. Thread-safe.
 *
 * @param limit the maximum number of file descriptors of the process, as set by {@code ulimit -n}
 */
public record DescriptorShares(int limit, int inUse, int shards, int maxHttp, int maxResp, IntSupplier nodes) {

    private static final int MIN_STORAGE_DESCRIPTORS = 64;

    /** Nodes that can join while all client connections are in use. */
    private static final int SPARE_NODES = 2;

    private static final int MIN_CONNECTIONS = 8;
    private static final int PORTS = 3;

    /**
     * Divides the descriptors that this process has not opened yet.
     *
     * @param maxHttp the desired number of HTTP connections
     * @param maxResp the desired number of Redis connections, or 0 if that port is off
     * @param nodes returns the current size of the cluster; must be thread-safe
     */
    public static DescriptorShares ofThisProcess(int shards, int maxHttp, int maxResp, IntSupplier nodes) {
        int limit = Integer.MAX_VALUE;
        int inUse = 0;
        // "Unlimited" is reported as -1.
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                && unix.getMaxFileDescriptorCount() > 0) {
            limit = (int) Math.min(limit, unix.getMaxFileDescriptorCount());
            inUse = (int) unix.getOpenFileDescriptorCount();
        }
        return new DescriptorShares(limit, inUse, shards, maxHttp, maxResp, nodes);
    }

    /** Returns the connections reserved for other nodes in each direction: up to one per shard, and one for gossip. */
    int peerConnections() {
        return (nodes.getAsInt() - 1 + SPARE_NODES) * (shards + 1);
    }

    /** Returns the maximum number of HTTP connections, which does not depend on the size of the cluster. */
    public int httpConnections() {
        return Math.min(maxHttp, Math.max(MIN_CONNECTIONS, (limit - inUse) / 16));
    }

    /** Returns the maximum number of Redis connections. */
    public int respConnections() {
        return Math.min(maxResp, Math.max(MIN_CONNECTIONS, clientConnections() / 3 * 2));
    }

    /** Returns the maximum number of client connections to the cluster port. */
    public int nativeConnections() {
        return Math.max(MIN_CONNECTIONS, clientConnections() - respConnections());
    }

    private int clientConnections() {
        int storage = Math.max(MIN_STORAGE_DESCRIPTORS, limit / 8);
        return limit
                - inUse
                - storage
                - 2 * peerConnections()
                - httpConnections()
                - PORTS * (1 + AcceptLimit.SPARE_CONNECTIONS);
    }
}

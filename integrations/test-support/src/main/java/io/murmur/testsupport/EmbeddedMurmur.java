package io.murmur.testsupport;

import io.murmur.client.MurmurClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/**
 * An in-process, single-node cluster for tests. It listens on free ports and does not replicate. Its data is in a
 * temporary directory, which is deleted on close.
 *
 * <pre>{@code
 * try (EmbeddedMurmur murmur = EmbeddedMurmur.start(); MurmurClient client = murmur.client()) {
 *     ...
 * }
 * }</pre>
 */
public final class EmbeddedMurmur implements AutoCloseable {

    private final EmbeddedNode embedded;

    private EmbeddedMurmur(EmbeddedNode embedded) {
        this.embedded = embedded;
    }

    /** Starts a node for Java clients, with a cache named {@code default}, and waits until it is ready. */
    public static EmbeddedMurmur start() {
        return start(Map.of());
    }

    /** Starts a node that also serves Redis clients. This makes the first start in a JVM slower. */
    public static EmbeddedMurmur startWithRedisPort() {
        return start(Map.of("resp.enabled", "true"));
    }

    /**
     * Starts a node with custom settings, and waits until it is ready. The node is its own seed by default. This
     * call also acts as {@code murmur ring create}: the seeds create a cluster if none of them has one.
     *
     * @param settings node settings, such as {@code Map.of("limits.max-value-bytes", "64KiB")}
     * @throws IllegalStateException if the node does not become ready
     */
    public static EmbeddedMurmur start(Map<String, String> settings) {
        EmbeddedNode embedded;
        try {
            embedded = new EmbeddedNode(settings);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        try {
            embedded.awaitReady();
        } catch (IllegalStateException e) {
            embedded.close();
            throw e;
        }
        return new EmbeddedMurmur(embedded);
    }

    /** Returns the seed address for Java clients, as {@code host:port}. */
    public String address() {
        return embedded.address();
    }

    /**
     * Returns the port for standalone Redis clients.
     *
     * @throws IllegalStateException if the node was not started {@linkplain #startWithRedisPort() with a Redis port}
     */
    public int redisPort() {
        return requireOpen(embedded.node().respPort());
    }

    /** Returns the port for Redis cluster clients, under the same condition as {@link #redisPort}. */
    public int redisClusterPort() {
        return requireOpen(embedded.node().clusterModePort());
    }

    /** Returns the port for Redis Sentinel clients, under the same condition as {@link #redisPort}. */
    public int redisSentinelPort() {
        return requireOpen(embedded.node().sentinelPort());
    }

    private static int requireOpen(int redisPort) {
        if (redisPort == 0) {
            throw new IllegalStateException(
                    "this node has no port for Redis clients; use startWithRedisPort(), or set resp.enabled to true");
        }
        return redisPort;
    }

    /** Returns a new client connected to this node. The caller must close it. */
    public MurmurClient client() {
        return MurmurClient.builder().seed(address()).build();
    }

    /** Stops the node and deletes its data. Has no effect if it is already closed. */
    @Override
    public void close() {
        embedded.close();
    }
}

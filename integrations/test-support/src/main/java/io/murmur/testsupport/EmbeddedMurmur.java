package io.murmur.testsupport;

import io.murmur.client.MurmurClient;
import io.murmur.node.Node;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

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

    private static final int READY_TIMEOUT_SECONDS = 30;

    private final Path folder;
    private final Node node;
    private final int port;

    private EmbeddedMurmur(Path folder, Node node, int port) {
        this.folder = folder;
        this.node = node;
        this.port = port;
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
        try {
            Path folder = Files.createTempDirectory("murmur");
            int port = settings.containsKey("port") ? Integer.parseInt(settings.get("port")) : FreePorts.reserve();
            Node node = Node.start(
                    ConfigurationReader.read(null, Map.of(), flags(folder, port, settings)), (reason, cause) -> {
                        throw new IllegalStateException(reason, cause);
                    });
            node.engine().requestFounding();
            EmbeddedMurmur murmur = new EmbeddedMurmur(folder, node, port);
            if (!node.awaitReady(READY_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                String notReadyReason = node.readiness().notReadyReason();
                murmur.close();
                throw new IllegalStateException("the embedded node did not become ready: " + notReadyReason);
            }
            return murmur;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the node starts", e);
        }
    }

    private static Map<String, String> flags(Path folder, int port, Map<String, String> settings) {
        Map<String, String> flags = new LinkedHashMap<>();
        flags.put("name", "embedded");
        flags.put("data", folder.toString());
        flags.put("host", "127.0.0.1");
        flags.put("port", Integer.toString(port));
        flags.put("http.port", "0");
        // The Redis port and its commands would account for a third of the first startup time in a JVM.
        flags.put("resp.enabled", "false");
        flags.put("resp.port", "0");
        flags.put("resp.hold-sockets", "false");
        flags.put("founding-delay", "0s");
        flags.put("seeds", "127.0.0.1:" + port);
        flags.put("shards", "1");
        // Shards can share threads only with Netty 4.2, and the application may have 4.1.
        flags.put("min-shard-threads", "256");
        flags.put("partitions", "16");
        flags.put("storage.free-disk-floor", "0");
        flags.put("memory", "1GiB");
        flags.putAll(settings);
        return flags;
    }

    /** Returns the seed address for Java clients, as {@code host:port}. */
    public String address() {
        return "127.0.0.1:" + port;
    }

    /**
     * Returns the port for standalone Redis clients.
     *
     * @throws IllegalStateException if the node was not started {@linkplain #startWithRedisPort() with a Redis port}
     */
    public int redisPort() {
        return requireOpen(node.respPort());
    }

    /** Returns the port for Redis cluster clients, under the same condition as {@link #redisPort}. */
    public int redisClusterPort() {
        return requireOpen(node.clusterModePort());
    }

    /** Returns the port for Redis Sentinel clients, under the same condition as {@link #redisPort}. */
    public int redisSentinelPort() {
        return requireOpen(node.sentinelPort());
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
        try {
            node.close();
            if (Files.notExists(folder)) {
                return;
            }
            List<Path> all;
            try (Stream<Path> files = Files.walk(folder)) {
                all = files.sorted(Comparator.reverseOrder()).toList();
            }
            for (Path file : all) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package io.murmur.testsupport;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.murmur.node.Node;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A node in this JVM, with free ports and a temporary data directory. Not thread-safe. */
final class EmbeddedNode implements AutoCloseable {

    private static final int READY_TIMEOUT_SECONDS = 30;

    private final Path folder;
    private final int port;
    private final Map<String, String> flags = new LinkedHashMap<>();
    private Node node;

    /** Starts a node, without waiting until it is ready. The seeds create a cluster if none of them has one. */
    EmbeddedNode(Map<String, String> settings) throws IOException {
        folder = Files.createTempDirectory("murmur");
        port = settings.containsKey("port") ? Integer.parseInt(settings.get("port")) : FreePorts.reserve();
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
        flags.put("seeds", address(port));
        flags.put("shards", "1");
        // Shards can share threads only with Netty 4.2, and the application may have 4.1.
        flags.put("min-shard-threads", "256");
        flags.put("partitions", "16");
        flags.put("storage.free-disk-floor", "0");
        flags.put("memory", "1GiB");
        flags.putAll(settings);
        node = start(flags);
        node.engine().requestFounding();
    }

    private static Node start(Map<String, String> flags) throws IOException {
        return Node.start(ConfigurationReader.read(null, Map.of(), flags), (reason, cause) -> {
            throw new IllegalStateException(reason, cause);
        });
    }

    static String address(int port) {
        return "127.0.0.1:" + port;
    }

    String address() {
        return address(port);
    }

    Node node() {
        return node;
    }

    /** Starts the node again with its data, unless it is running. */
    void restart() throws IOException {
        if (node.isStopping()) {
            node = start(flags);
        }
    }

    /** Throws {@link IllegalStateException} if the node does not become ready. */
    void awaitReady() {
        try {
            if (!node.awaitReady(READY_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("the embedded node did not become ready: "
                        + node.readiness().notReadyReason());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the node starts", e);
        }
    }

    /** Stops the node and deletes its data. Has no effect if it is already closed. */
    @Override
    public void close() {
        try {
            node.close();
            if (Files.exists(folder)) {
                MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

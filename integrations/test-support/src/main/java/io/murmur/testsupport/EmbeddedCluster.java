package io.murmur.testsupport;

import io.murmur.client.MurmurClient;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An in-process cluster for tests, whose nodes a test can stop and restart. Each node is in its own zone. The data is
 * in temporary directories, which are deleted on close. Nodes are numbered from 0. Thread-safe.
 *
 * <pre>{@code
 * try (EmbeddedCluster cluster = EmbeddedCluster.start(); MurmurClient client = cluster.client()) {
 *     cluster.kill(0);
 *     ...
 * }
 * }</pre>
 */
public final class EmbeddedCluster implements AutoCloseable {

    private final List<EmbeddedNode> nodes = new ArrayList<>();

    private EmbeddedCluster() {}

    /** Starts three nodes, with a cache named {@code default}, and waits until they are ready. */
    public static EmbeddedCluster start() {
        return start(3, Map.of());
    }

    /**
     * Starts a cluster, and waits until it is ready.
     *
     * @param size the number of nodes, at least 1
     * @param settings the settings of all nodes, as in {@link EmbeddedMurmur#start(Map)}
     * @throws IllegalStateException if a node does not become ready
     */
    public static EmbeddedCluster start(int size, Map<String, String> settings) {
        if (size < 1) {
            throw new IllegalArgumentException("a cluster needs at least one node, not " + size);
        }
        List<Integer> ports = Stream.generate(FreePorts::reserve).limit(size).toList();
        String seeds = ports.stream().map(EmbeddedNode::address).collect(Collectors.joining(","));
        EmbeddedCluster cluster = new EmbeddedCluster();
        try {
            for (int node = 0; node < size; node++) {
                Map<String, String> all = new HashMap<>(settings);
                all.putAll(Map.of(
                        "name",
                        "node-" + node,
                        "zone",
                        "zone-" + node,
                        "port",
                        ports.get(node).toString(),
                        "seeds",
                        seeds));
                unchecked(() -> cluster.nodes.add(new EmbeddedNode(all)));
            }
            cluster.nodes.forEach(EmbeddedNode::awaitReady);
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
        return cluster;
    }

    /** Returns the number of nodes, including the stopped ones. */
    public int size() {
        return nodes.size();
    }

    /** Returns the address of each node, as {@code host:port}. */
    public List<String> seeds() {
        return nodes.stream().map(EmbeddedNode::address).toList();
    }

    /** Returns a new client connected to this cluster. The caller must close it. */
    public MurmurClient client() {
        MurmurClient.Builder builder = MurmurClient.builder();
        seeds().forEach(builder::seed);
        return builder.build();
    }

    /** Stops a node as in a rolling restart, after its requests in flight. Does nothing if it is not running. */
    public synchronized void stop(int node) {
        unchecked(nodes.get(node).node()::close);
    }

    /** Stops a node as a crash would, without finishing its requests. Does nothing if it is not running. */
    public synchronized void kill(int node) {
        unchecked(nodes.get(node).node()::kill);
    }

    /** Starts all stopped nodes again with their data, and waits until they are ready. */
    public synchronized void restartStopped() {
        nodes.forEach(node -> unchecked(node::restart));
        nodes.forEach(EmbeddedNode::awaitReady);
    }

    /** Stops all nodes and deletes their data. Has no effect if the cluster is already closed. */
    @Override
    public synchronized void close() {
        // No data is kept, so the nodes need not wait for each other.
        nodes.forEach(node -> unchecked(node.node()::kill));
        nodes.forEach(EmbeddedNode::close);
    }

    private interface Step {
        void run() throws IOException;
    }

    private static void unchecked(Step step) {
        try {
            step.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

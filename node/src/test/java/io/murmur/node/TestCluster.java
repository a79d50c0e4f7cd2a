package io.murmur.node;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConnectionException;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.UnavailableException;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.fixtures.Await;
import io.murmur.gossip.LivenessState;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.net.ConnectionSnapshot;
import io.murmur.node.net.FreePorts;
import io.murmur.spi.ClockStatus;
import io.murmur.transport.SystemClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** A cluster of in-process nodes, each in its own zone, on free loopback ports, with data under one directory. */
public final class TestCluster implements AutoCloseable {

    private final Path folder;
    private final Map<String, Integer> ports = new LinkedHashMap<>();
    private final Map<String, String> settings;
    private final List<String> seeds;
    private final Map<String, NodeId> identities = new LinkedHashMap<>();
    private final Map<String, Node> running = new LinkedHashMap<>();
    private TreeShape pages = TreeShape.DEFAULT;
    private UnaryOperator<MurmurClient.Builder> clientCustomizer = builder -> builder;

    /**
     * Configures a cluster without starting any node.
     *
     * @param names the founding nodes, which are also the seeds
     * @param settings overrides of the test defaults for all nodes
     */
    public TestCluster(Path folder, List<String> names, Map<String, String> settings) throws IOException {
        this.folder = folder;
        this.settings = settings;
        this.seeds = List.copyOf(names);
        for (String name : names) {
            ports.put(name, FreePorts.reserve());
        }
    }

    /** Starts the named nodes and waits until they are connected. */
    public static TestCluster started(Path folder, String... names) throws IOException, InterruptedException {
        return started(folder, Map.of(), names);
    }

    /** Starts the named nodes with the given settings and waits until they are connected. */
    public static TestCluster started(Path folder, Map<String, String> settings, String... names)
            throws IOException, InterruptedException {
        TestCluster cluster = new TestCluster(folder, List.of(names), settings);
        for (String name : names) {
            cluster.start(name);
        }
        cluster.awaitConnected();
        return cluster;
    }

    /** Forms a cluster of the named nodes and stops it, leaving the ring on their disks. */
    public static TestCluster formedAndStopped(Path folder, Map<String, String> settings, String... names)
            throws IOException, InterruptedException {
        TestCluster cluster = started(folder, settings, names);
        cluster.running.forEach((name, node) -> cluster.identities.put(name, node.self()));
        cluster.close();
        return cluster;
    }

    /** Returns the ID of a node in a cluster created by {@link #formedAndStopped}. */
    public NodeId identity(String name) {
        return Objects.requireNonNull(identities.get(name));
    }

    /** Returns a node's configuration. {@code changes} holds alternating setting names and values to override. */
    public NodeConfiguration configuration(String name, String... changes) {
        Map<String, String> flags = new LinkedHashMap<>();
        flags.put("name", name);
        flags.put("data", folder.resolve(name).toString());
        flags.put("port", Integer.toString(port(name)));
        flags.put("http.port", "0");
        flags.put("resp.port", "0");
        flags.put("resp.hold-sockets", "false");
        flags.put("zone", "zone-" + name);
        flags.put("founding-delay", "0s");
        flags.put("seeds", seeds());
        flags.put("shards", "2");
        // The shards of "a" share a thread, as they do by default at low load. Those of the other nodes run in
        // parallel.
        flags.put("min-shard-threads", name.equals("a") ? "1" : "2");
        flags.put("partitions", "16");
        flags.put("storage.free-disk-floor", "0");
        flags.put("storage.row-cache-bytes", "16MiB");
        // Long enough that a stall of the machine is not taken for a fault.
        flags.put("timeouts.read", "10s");
        flags.put("timeouts.write", "10s");
        flags.put("timeouts.drain", "5s");
        flags.putAll(settings);
        for (int i = 0; i < changes.length; i += 2) {
            flags.put(changes[i], changes[i + 1]);
        }
        return ConfigurationReader.read(null, Map.of(), flags);
    }

    /** Returns the addresses of the founding nodes. Nodes added later are not seeds. */
    private String seeds() {
        return String.join(
                ",", seeds.stream().map(name -> "127.0.0.1:" + port(name)).toList());
    }

    /** Sets the size of collections' pages on the nodes that start from now on. */
    public void usePages(TreeShape shape) {
        pages = shape;
    }

    /** Reserves a port for an additional node, which joins the cluster when started. */
    public void add(String name) {
        ports.put(name, FreePorts.reserve());
    }

    public Node start(String name, String... changes) throws IOException {
        return start(name, new SystemClock(), changes);
    }

    /** Starts a node with {@code clock} as its system clock, and asks it to create the cluster if there is none. */
    public Node start(String name, Clock clock, String... changes) throws IOException {
        Node node = new Node(configuration(name, changes), clock, pages, (reason, cause) -> {
            throw new AssertionError(reason, cause);
        });
        running.put(name, node);
        node.engine().requestFounding();
        return node;
    }

    /** Stops a node gracefully. */
    public void stop(String name) throws IOException {
        Objects.requireNonNull(running.remove(name)).close();
    }

    public Node node(String name) {
        return Objects.requireNonNull(running.get(name));
    }

    /** Returns the token that authorizes mutating HTTP requests to the node. */
    public static String token(Node node) throws IOException {
        return Files.readString(node.configuration().data().resolve(HttpToken.FILE))
                .strip();
    }

    public int port(String name) {
        return Objects.requireNonNull(ports.get(name));
    }

    /** Returns the running nodes, in the order in which they were started. */
    public List<Node> nodes() {
        return List.copyOf(running.values());
    }

    /**
     * Waits until the running nodes are ring members, see each other alive, are connected on every shard and replicate
     * writes to each other. Leaves the keys {@code connected-0} to {@code connected-63} in the default cache.
     */
    public void awaitConnected() throws InterruptedException {
        awaitLinks();
        try (MurmurClient client = client()) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            Await.until(
                    "a write reaches every running replica",
                    () ->
                            IntStream.range(0, 64)
                                    .mapToObj(key -> reachesAll(cache, "connected-" + key))
                                    .toList()
                                    .stream()
                                    .map(CompletableFuture::join)
                                    .reduce(true, Boolean::logicalAnd));
        }
    }

    /** Waits until all running nodes are ready and connected to each other, without using any key. */
    public void awaitLinks() throws InterruptedException {
        Await.until("the nodes see each other alive", this::gossipWithUnseenNodes);
        for (Map.Entry<String, Node> node : running.entrySet()) {
            if (!node.getValue().awaitReady(20, TimeUnit.SECONDS)) {
                throw new AssertionError(
                        node.getKey() + ": " + node.getValue().readiness().notReadyReason());
            }
            // The control loop reports membership before it passes the ring to the shards. Let it finish.
            node.getValue().engine().queryCluster(view -> view).join();
        }
        Await.until(
                "the nodes have compared their clocks",
                () -> nodes().stream()
                        .allMatch(node -> running.size() == 1
                                || node.engine().clockStatus().equals(ClockStatus.TRUSTED)));
        Await.until(
                "every shard is connected to the other nodes",
                () -> running.keySet().stream().allMatch(this::areAllShardsConnected));
    }

    /**
     * Makes each node gossip immediately with the nodes that it does not yet see as alive, to speed up tests.
     *
     * @return whether all nodes already see each other as alive
     */
    private boolean gossipWithUnseenNodes() {
        List<NodeId> all = nodes().stream().map(Node::self).toList();
        boolean allSeen = true;
        for (Node node : running.values()) {
            allSeen &= node.engine()
                    .queryCluster(view -> {
                        List<NodeId> unseen = new ArrayList<>(all);
                        view.endpoints().stream()
                                .filter(endpoint -> endpoint.liveness() == LivenessState.ALIVE)
                                .forEach(endpoint ->
                                        unseen.remove(endpoint.state().digest().node()));
                        unseen.forEach(node.engine().membership()::gossipWith);
                        return unseen.isEmpty();
                    })
                    .join();
        }
        return allSeen;
    }

    private boolean areAllShardsConnected(String name) {
        List<String> others =
                running.keySet().stream().filter(other -> !other.equals(name)).toList();
        return node(name).shardLinks().snapshot().join().stream()
                .allMatch(links -> links.stream()
                        .filter(ConnectionSnapshot::isWritable)
                        .map(ConnectionSnapshot::name)
                        .toList()
                        .containsAll(others));
    }

    private CompletableFuture<Boolean> reachesAll(Cache<String, String> cache, String key) {
        int owners = Math.min(running.size(), nodes().getFirst().configuration().replicas());
        return cache.async()
                .put(key, "", ConsistencyLevel.replicas(owners))
                .thenApply(result -> result.receivedAcks() >= owners)
                .exceptionally(failure -> {
                    if (failure.getCause() instanceof UnavailableException
                            || failure.getCause() instanceof ConnectionException) {
                        return false;
                    }
                    throw new AssertionError(failure);
                });
    }

    /** Makes all running nodes load the certificates and users that have changed. */
    public void reloadSecurityFiles() {
        for (Node node : running.values()) {
            // A changed file is loaded only after two consecutive checks find it stable.
            Objects.requireNonNull(node.security()).reloadChangedFiles();
            Objects.requireNonNull(node.security()).reloadChangedFiles();
        }
    }

    /** Sets extra configuration, such as TLS, for all clients that this cluster creates. */
    public void configureClients(UnaryOperator<MurmurClient.Builder> customizer) {
        clientCustomizer = customizer;
    }

    /** Creates a client with all running nodes as seeds. */
    public MurmurClient client() {
        MurmurClient.Builder builder =
                clientCustomizer.apply(MurmurClient.builder().requestTimeout(Duration.ofSeconds(20)));
        running.keySet().forEach(name -> builder.seed("127.0.0.1:" + port(name)));
        return builder.build();
    }

    public static Cache<String, String> strings(MurmurClient client) {
        return client.cache("default", Codec.string(), Codec.string());
    }

    @Override
    public void close() throws IOException {
        for (Node node : running.values()) {
            node.close();
        }
        running.clear();
    }
}

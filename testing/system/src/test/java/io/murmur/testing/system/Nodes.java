package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.lettuce.core.RedisClient;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.MurmurClient;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Starts three node processes and injects faults. A fourth node can join later. Logs are under {@code target/}. */
final class Nodes implements AutoCloseable {

    static final int FOUNDERS = 3;
    static final int NEWCOMER = FOUNDERS;
    static final String SENTINEL_MASTER = "murmur";

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final LocalCluster cluster;
    private final Path folder;

    /** Runs while a fault is in effect. */
    interface Action {
        void run() throws Exception;
    }

    private Nodes(LocalCluster cluster, Path folder) {
        this.cluster = cluster;
        this.folder = folder;
    }

    /** Returns a ready cluster. Each setting has the form {@code key=value}. */
    static Nodes start(String name, int basePort, String... settings) throws IOException, InterruptedException {
        return start(name, basePort, node -> "127.0.0.1", settings);
    }

    /** Returns a ready cluster on the given hosts. */
    static Nodes start(String name, int basePort, LocalCluster.Hosts hosts, String... settings)
            throws IOException, InterruptedException {
        List<String> flags = new ArrayList<>(List.of("--set", "shards=3", "--set", "storage.free-disk-floor=0"));
        for (String setting : settings) {
            flags.addAll(List.of("--set", setting));
        }
        List<String> jvmFlags = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1");
        Path folder = Path.of("target", name);
        LocalCluster cluster = new LocalCluster(folder, basePort, FOUNDERS, FOUNDERS + 1, flags, jvmFlags, hosts);
        try {
            cluster.checkPorts();
            cluster.prepareFolder();
            cluster.startFounders();
            for (int node = 0; node < FOUNDERS; node++) {
                cluster.awaitReady(node);
            }
        } catch (IOException | InterruptedException e) {
            cluster.close();
            throw e;
        }
        return new Nodes(cluster, folder);
    }

    /** Polls a condition, and fails the test if it stays false. */
    static void await(String description, Callable<Boolean> condition) {
        Awaitility.await(description)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollInterval(Duration.ofMillis(20))
                .atMost(TIMEOUT)
                .until(condition);
    }

    /** Returns a new Java client with the default settings. */
    MurmurClient client() {
        MurmurClient.Builder builder = MurmurClient.builder();
        IntStream.range(0, FOUNDERS).mapToObj(cluster::address).forEach(builder::seed);
        return builder.build();
    }

    /** Starts a client JVM, whose first argument is the address of a node. Its errors go to a file beside the nodes'. */
    Process startWorker(Class<?> main, String logFile, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName(),
                cluster.address(0)));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectError(folder.resolve(logFile).toFile())
                .start();
    }

    /** Returns the {@code host:port} addresses for Redis clients. */
    List<String> redisAddresses() {
        return IntStream.range(0, FOUNDERS)
                .mapToObj(node -> cluster.host(node) + ":" + cluster.respPort(node))
                .toList();
    }

    int redisPort(int node) {
        return cluster.respPort(node);
    }

    /** Returns the node that Sentinel clients send their commands to. */
    int sentinelMaster() {
        try (RedisClient redis =
                        RedisClient.create("redis://" + redisAddresses().getFirst());
                var sentinel = redis.connectSentinel()) {
            var master = (InetSocketAddress) sentinel.sync().getMasterAddrByName(SENTINEL_MASTER);
            return master.getPort() - cluster.respPort(0);
        }
    }

    /** Kills a node with SIGKILL, runs the action, and restarts the node. */
    void whileKilled(int node, Action action) throws Exception {
        cluster.kill(node);
        try {
            action.run();
        } finally {
            cluster.start(node);
            cluster.awaitReady(node);
        }
    }

    /** Pauses a node with SIGSTOP while the action runs. Its connections stay open, as in a network partition. */
    void whilePaused(int node, Action action) throws Exception {
        whilePaused(cluster.process(node), action);
    }

    /** Pauses any process with SIGSTOP while the action runs. */
    static void whilePaused(Process process, Action action) throws Exception {
        signal("-STOP", process);
        try {
            action.run();
        } finally {
            signal("-CONT", process);
        }
    }

    /** Waits until the three founders report that they are ready. */
    void awaitReady() throws IOException, InterruptedException {
        for (int node = 0; node < FOUNDERS; node++) {
            cluster.awaitReady(node);
        }
    }

    private static void signal(String signal, Process process) throws IOException, InterruptedException {
        String pid = String.valueOf(process.pid());
        assertThat(new ProcessBuilder("kill", signal, pid).start().waitFor()).isZero();
    }

    /** Starts the fourth node, and returns without waiting for it to join. */
    void startNewcomer() throws IOException {
        cluster.start(NEWCOMER);
    }

    /** Asks the cluster to remove a node from the ring, and returns without waiting for the change. */
    void requestLeave(int node) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://" + cluster.host(0) + ":" + cluster.httpPort(0) + "/ring/changes"))
                .header("Content-Type", "application/json")
                .header("Authorization", "Bearer " + cluster.httpToken(0))
                .POST(HttpRequest.BodyPublishers.ofString(
                        "{\"change\": \"leave\", \"node\": \"" + LocalCluster.name(node) + "\"}"))
                .build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(202);
        }
    }

    /** Returns the response of a node's {@code /cluster} endpoint, or a {@code MissingNode} if there is none. */
    JsonNode clusterStatus(int node) throws IOException, InterruptedException {
        JsonNode page = cluster.getJson(node, "/cluster");
        return page == null ? MissingNode.getInstance() : page;
    }

    /** Returns the total size, in bytes, of the files in a node's data directory. */
    long diskBytes(int node) {
        return sizeOf(folder.resolve(LocalCluster.name(node)).toFile());
    }

    /** Returns the total size, in bytes, of a node's SSTables. */
    long tableBytes(int node) {
        return sizeOf(folder.resolve(LocalCluster.name(node)).resolve("tables").toFile());
    }

    /** Unlike {@code Files.walk}, tolerates files that a compaction deletes concurrently. */
    private static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children).mapToLong(Nodes::sizeOf).sum();
    }

    @Override
    public void close() {
        cluster.close();
    }
}

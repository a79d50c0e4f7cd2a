package io.murmur.testing.system;

import static org.awaitility.Awaitility.await;

import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Archives;
import io.murmur.fixtures.Await;
import io.murmur.membership.IdentityVerifier;
import io.murmur.model.Clock;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.SecurityFiles;
import io.murmur.node.TestCluster;
import io.murmur.node.net.ConnectionSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tukaani.xz.XZInputStream;

/**
 * Runs this build on the data directories that {@code old-clusters/RecordCluster.java}, among the test resources, has
 * recorded. The nodes use free ports, and a clock that is independent of today's date.
 */
final class RecordedCluster implements AutoCloseable {

    static final List<String> NODES = List.of("a", "b", "c");

    /** The fourth node of a cluster that was recorded during a join. */
    static final String JOINING_NODE = "d";

    private final Path folder;
    private final Map<String, String> facts;
    private final SecurityFiles security;
    private final SkippingClock clock;
    private final TestCluster cluster;

    /**
     * Unpacks the directories, without starting a node.
     *
     * @param downtime the time between the end of the recording and now, as the nodes see it
     */
    RecordedCluster(Path folder, String release, Duration downtime) throws Exception {
        this.folder = folder;
        Archives.unzip(
                new XZInputStream(getClass().getResourceAsStream("/old-clusters/" + release + ".zip.xz")), folder);
        facts = load("facts.properties");
        clock = new SkippingClock(Instant.parse(fact("killed")).plus(downtime).toEpochMilli());
        security = new SecurityFiles(folder);
        for (String name : List.of("a", "b", "c", JOINING_NODE)) {
            // TLS checks a certificate against the real time, and the node against its clock.
            security.ca()
                    .issue(
                            name,
                            builder ->
                                    builder.notBefore(Instant.EPOCH).notAfter(Instant.parse("2200-01-01T00:00:00Z")));
        }
        cluster = new TestCluster(
                folder,
                NODES,
                Map.of(
                        "partitions", "8",
                        "hint-window", "2h",
                        "max-clock-drift", "1s",
                        "resp.cache-by-prefix", "true",
                        "security", "optional",
                        "tls.trust", security.file("ca.pem").toString()));
        cluster.add(JOINING_NODE);
    }

    /** Returns the numbers and ids that the recording program has noted. */
    Map<String, String> facts() {
        return facts;
    }

    String fact(String name) {
        return Objects.requireNonNull(facts.get(name), name);
    }

    /** Returns the Redis keys as the recorded release has read them, except those of interrupted transactions. */
    Map<String, String> keys() throws IOException {
        return load("keys.properties");
    }

    private Map<String, String> load(String file) throws IOException {
        Properties properties = new Properties();
        try (InputStream in = Files.newInputStream(folder.resolve(file))) {
            properties.load(in);
        }
        return properties.stringPropertyNames().stream()
                .collect(Collectors.toMap(name -> name, properties::getProperty));
    }

    /** Starts the nodes in the given order, and waits until all are ready. */
    void start(List<String> names) throws IOException {
        for (String name : names) {
            cluster.start(name, clock, security.certificate(name));
        }
        // Killed nodes that return at other addresses must wait before they accept each other.
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    boolean isConnected = nodes().stream().allMatch(this::isConnected);
                    if (!isConnected) {
                        clock.skip(IdentityVerifier.RELOCATION_DELAY);
                    }
                    return isConnected;
                });
        clock.skip(SkippingClock.MAX_SKIPPED);
        Await.until(
                "the nodes are ready",
                () -> nodes().stream()
                        .allMatch(node -> Http.get(node, "/health/ready").statusCode() == 200));
    }

    private boolean isConnected(Node node) {
        return node.shardLinks().snapshot().join().stream()
                .allMatch(links ->
                        links.stream().filter(ConnectionSnapshot::isWritable).count() == nodes().size() - 1);
    }

    /** Starts one node with other settings. */
    void startWith(String name, String setting, String value) throws IOException {
        cluster.start(
                name,
                clock,
                Stream.concat(Stream.of(security.certificate(name)), Stream.of(setting, value))
                        .toArray(String[]::new));
    }

    List<Node> nodes() {
        return cluster.nodes();
    }

    MurmurClient client() {
        return cluster.client();
    }

    /** Returns the sum of a metric over all nodes. */
    double metric(String name) {
        return nodes().stream()
                .flatMap(node -> Http.get(node, "/metrics").body().lines())
                .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                .map(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Double::sum)
                .orElseThrow();
    }

    /** Stops all nodes, which can then be started again. */
    void stop() throws IOException {
        cluster.close();
    }

    @Override
    public void close() throws IOException {
        stop();
    }

    /**
     * Starts at a given time, and runs at the normal speed unless a test makes it skip. After {@link #MAX_SKIPPED}, its
     * monotonic time is that of the JVM, which the Redis port uses for its timeouts, and it skips no further.
     */
    private static final class SkippingClock implements Clock {
        static final Duration MAX_SKIPPED = Duration.ofMinutes(10);

        private final AtomicLong lagNanos = new AtomicLong(MAX_SKIPPED.toNanos());
        private final long startNanos = System.nanoTime() - lagNanos.get();
        private final long startMillis;

        SkippingClock(long startMillis) {
            this.startMillis = startMillis;
        }

        void skip(Duration time) {
            lagNanos.updateAndGet(lag -> Math.max(0, lag - time.toNanos()));
        }

        @Override
        public long monotonicNanos() {
            return System.nanoTime() - lagNanos.get();
        }

        @Override
        public long wallMillis() {
            return startMillis + (monotonicNanos() - startNanos) / 1_000_000;
        }
    }
}

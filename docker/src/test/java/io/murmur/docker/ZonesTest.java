package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.testcontainers.containers.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.lifecycle.Startables;

/**
 * Injects node and network faults under load, in sequence, into one shared cluster. The client is in zone-a and uses
 * the inter-zone network. Each test first verifies that its fault took effect, and leaves the cluster healthy.
 */
@Tag("docker")
@Testcontainers(disabledWithoutDocker = true)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ZonesTest {

    private static final Duration CONVERGENCE_TIMEOUT = Duration.ofMinutes(2);

    /** Matches the metric name in a line of Prometheus output. */
    private static final Pattern SAMPLE = Pattern.compile("(?m)^([a-z_]+)[ {]");

    /** Matches a metric name in a PromQL expression. */
    private static final Pattern METRIC = Pattern.compile("\\b(murmur|jvm|process)_[a-z_]+");

    private static final Path DASHBOARD = Path.of("grafana", "murmur.json");

    private ZoneCluster cluster;
    private boolean isHealthy = true;

    @BeforeAll
    void start() {
        cluster = ZoneCluster.start();
    }

    @BeforeEach
    void awaitHealthyCluster() {
        assertThat(isHealthy).as("an earlier test left the cluster unhealthy").isTrue();
        isHealthy = false;
        cluster.awaitStable();
        isHealthy = true;
    }

    @AfterAll
    void close() {
        cluster.close();
    }

    @Test
    @Order(1)
    void readmeExampleWorks() {
        try (MurmurClient client = MurmurClient.builder().seed("a1:7101").build()) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            cache.put(
                    "greeting",
                    "hello",
                    RequestOptions.defaults()
                            .consistency(ConsistencyLevel.QUORUM)
                            .ttl(Duration.ofMinutes(10)));

            assertThat(cache.get("greeting", ConsistencyLevel.QUORUM)).contains("hello");
        }
    }

    @Test
    @Order(2)
    void isolatedZoneServesOnlyLevelOneWhileMajorityServesQuorum() {
        NodeContainer inMajority = cluster.node("a1");
        NodeContainer inMinority = cluster.node("c1");
        try (VerifyingLoad load = load("cut")) {
            load.awaitWrites(200);
            Map.Entry<String, String> known = load.firstAcknowledged();
            List<NodeContainer> minority = new ArrayList<>(cluster.nodesOf("zone-c"));
            minority.sort(Comparator.comparing(NodeContainer::interzoneAddress).reversed());
            List<String> addresses =
                    minority.stream().map(NodeContainer::interzoneAddress).toList();

            minority.forEach(NodeContainer::cutOff);

            assertThat(minority).allMatch(node -> node.interzoneAddress() == null);
            assertThat(reaches(inMajority, "c1")).isFalse();
            assertThat(reaches(inMinority, "a1")).isFalse();
            assertThat(reaches(inMinority, "c2")).isTrue();
            awaitState(inMajority, "c1", "dead");
            awaitState(inMinority, "a1", "dead");

            long detectedNanos = System.nanoTime();
            load.awaitWrites(500);
            assertThat(VerifyingLoad.failures(load.since(detectedNanos))).isEmpty();

            String unavailable = "unavailable: the consistency level needs 2 replicas and only 1 are alive";
            assertThat(errorOf(inMinority, "put", "minority", "quorum", "--level", "QUORUM"))
                    .contains(unavailable);
            assertThat(errorOf(inMinority, "get", known.getKey(), "--level", "QUORUM"))
                    .contains(unavailable);
            assertThat(outputOf(inMinority, "get", known.getKey(), "--level", "ONE"))
                    .isEqualTo(known.getValue());
            outputOf(inMinority, "put", "minority", "one", "--level", "ONE");

            // Reconnecting in this order gives each node a different address than before.
            minority.forEach(NodeContainer::reconnect);
            assertThat(minority).extracting(NodeContainer::interzoneAddress).doesNotContainNull();
            for (int i = 0; i < addresses.size(); i++) {
                assertThat(minority.get(i).interzoneAddress()).isNotEqualTo(addresses.get(i));
            }
            cluster.awaitStable();
            assertNoLossAndConvergence(load);
            assertThat(outputOf(inMajority, "get", "minority", "--level", "QUORUM"))
                    .isEqualTo("one");
        }
    }

    @Test
    @Order(3)
    void killingNodeLosesNoAcknowledgedWrite() {
        NodeContainer victim = cluster.node("b1");
        try (VerifyingLoad load = load("kill")) {
            load.awaitWrites(200);

            victim.killNow();

            assertThat(victim.state().getExitCodeLong()).isEqualTo(128 + 9);
            awaitState(cluster.node("a1"), "b1", "dead");
            long detectedNanos = System.nanoTime();
            load.awaitWrites(300);
            assertThat(VerifyingLoad.failures(load.since(detectedNanos))).isEmpty();

            victim.startAgain();
            cluster.awaitStable();
            assertNoLossAndConvergence(load);
        }
    }

    @Test
    @Order(4)
    @Tag("soak")
    void pausingNodeLosesNoAcknowledgedWrite() {
        NodeContainer victim = cluster.node("b2");
        Duration pause = Duration.ofSeconds(30);
        try (VerifyingLoad load = load("pause")) {
            load.awaitWrites(200);

            long paused = System.nanoTime();
            victim.pause();

            assertThat(victim.state().getPaused()).isTrue();
            assertThat(responds(victim)).isFalse();
            awaitState(cluster.node("a1"), "b2", "dead");
            long detectedNanos = System.nanoTime();
            load.awaitWrites(300);
            Await.elapse(pause.minusNanos(System.nanoTime() - paused));
            assertThat(VerifyingLoad.failures(load.since(detectedNanos))).isEmpty();

            victim.unpause();
            cluster.awaitStable();
            assertNoLossAndConvergence(load);
        }
    }

    @Test
    @Order(5)
    @Tag("soak")
    void rollingRestartFailsNoRequest() {
        try (VerifyingLoad load = load("restart")) {
            load.awaitWrites(200);
            for (NodeContainer node : cluster.nodes()) {
                String startedBefore = node.state().getStartedAt();

                node.stopGracefully();

                assertThat(node.state().getExitCodeLong()).as(node.name()).isEqualTo(128 + 15);
                load.awaitWrites(50);
                node.startAgain();
                assertThat(node.state().getStartedAt()).isNotEqualTo(startedBefore);
                cluster.awaitStable();
                load.awaitWrites(50);
            }
            assertNoLossAndConvergence(load);
            assertThat(load.failures()).isEmpty();
        }
    }

    @Test
    @Order(6)
    @Tag("soak")
    void writesSurvivePacketLossAndDelay() {
        double loss = 0.02;
        Duration delay = Duration.ofMillis(25);
        List<LinkFaults> faults = new ArrayList<>();
        try (VerifyingLoad load = load("slow")) {
            load.awaitWrites(200);
            long startNanos = System.nanoTime();
            for (String zone : ZoneCluster.ZONES) {
                for (NodeContainer node : cluster.nodesOf(zone)) {
                    faults.add(new LinkFaults(node, cluster.nodesNotOf(zone), loss, delay));
                }
            }
            long injectedNanos = System.nanoTime();
            load.awaitWrites(1_000);

            // A quorum needs a round trip to another zone, which is delayed in both directions.
            assertThat(faults).allSatisfy(fault -> {
                assertThat(fault.lost()).isPositive();
                assertThat(fault.roundTrip()).isGreaterThanOrEqualTo(delay.multipliedBy(2));
            });
            assertThat(VerifyingLoad.medianWrite(load.since(injectedNanos)))
                    .isGreaterThanOrEqualTo(delay.multipliedBy(2));
            for (LinkFaults fault : faults) {
                assertThat(fault.end()).isGreaterThan(100);
            }
            assertThat(VerifyingLoad.failures(load.since(startNanos))).isEmpty();

            cluster.awaitStable();
            assertNoLossAndConvergence(load);
        } finally {
            faults.forEach(LinkFaults::close);
        }
    }

    @Test
    @Order(7)
    @Tag("soak")
    void addingNodeFailsNoRequest() {
        try (VerifyingLoad load = load("join")) {
            load.awaitWrites(200);
            long epoch = cluster.epoch();

            NodeContainer fresh = cluster.createNode("zone-a", 3, Map.of());
            fresh.start();

            cluster.awaitStable();
            assertThat(cluster.epoch()).isGreaterThan(epoch);
            assertThat(fresh.getJson("/anti-entropy/digests").path("digests")).isNotEmpty();
            assertNoLossAndConvergence(load);
            assertThat(load.failures()).isEmpty();
        }
    }

    @Test
    @Order(8)
    @Tag("soak")
    void replacesPermanentlyLostZone() {
        NodeContainer survivor = cluster.node("a1");
        try (VerifyingLoad load = load("replace")) {
            load.awaitWrites(200);
            long epoch = cluster.epoch();

            List<NodeContainer> lost = cluster.nodesOf("zone-c");
            lost.forEach(NodeContainer::killNow);
            lost.forEach(cluster::destroy);

            assertThat(lost).noneMatch(NodeContainer::isRunning);
            awaitState(survivor, "c1", "dead");
            awaitState(survivor, "c2", "dead");
            long detectedNanos = System.nanoTime();
            load.awaitWrites(200);

            Startables.deepStart(
                            cluster.createNode("zone-c", 3, Map.of("MURMUR_REPLACE", "c1")),
                            cluster.createNode("zone-c", 4, Map.of("MURMUR_REPLACE", "c2")))
                    .join();

            cluster.awaitStable();
            assertThat(cluster.epoch()).isGreaterThan(epoch);
            assertNoLossAndConvergence(load);
            assertThat(VerifyingLoad.failures(load.since(detectedNanos))).isEmpty();
        }
    }

    /** Runs last, so that the earlier tests have populated the metrics. */
    @Test
    @Order(9)
    void dashboardAndAlertRulesQueryOnlyExistingMetrics() throws IOException {
        Set<String> exposed = new TreeSet<>();
        for (NodeContainer node : cluster.nodes()) {
            Matcher sample = SAMPLE.matcher(node.get("/metrics").body());
            while (sample.find()) {
                exposed.add(sample.group(1));
            }
        }
        Set<String> queried = new TreeSet<>();
        for (JsonNode expression :
                new ObjectMapper().readTree(DASHBOARD.toFile()).findValues("expr")) {
            Matcher metric = METRIC.matcher(expression.asText());
            while (metric.find()) {
                queried.add(metric.group());
            }
        }

        METRIC.matcher(Files.readString(Path.of("alerts.yml")))
                .results()
                .forEach(metric -> queried.add(metric.group()));

        assertThat(queried).hasSizeGreaterThan(20);
        assertThat(exposed).containsAll(queried);
    }

    private VerifyingLoad load(String name) {
        return new VerifyingLoad(name, cluster.client());
    }

    private void assertNoLossAndConvergence(VerifyingLoad load) {
        load.stop();
        load.assertNothingLost();
        cluster.awaitConvergence(CONVERGENCE_TIMEOUT);
    }

    private static void awaitState(NodeContainer viewer, String of, String state) {
        Await.until(
                viewer.name() + " sees that " + of + " is " + state,
                ZoneCluster.TIMEOUT,
                () -> viewer.stateOf(of).equals(state));
    }

    /** Returns whether one container can open a TCP connection to another by name. */
    private static boolean reaches(NodeContainer from, String to) {
        try {
            return from.execInContainer(
                                    "timeout", "3", "bash", "-c", "exec 3<>/dev/tcp/" + to + "/" + NodeContainer.PORT)
                            .getExitCode()
                    == 0;
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Runs a command that must succeed in a node's container, and returns its output. */
    private static String outputOf(NodeContainer node, String... command) {
        Container.ExecResult result = call(node, Duration.ofSeconds(20), command);
        assertThat(result.getExitCode()).as(result.getStderr()).isZero();
        return result.getStdout().strip();
    }

    /**
     * Runs a command that must fail, and returns its error output. The client retries until its timeout, so that is
     * short.
     */
    private static String errorOf(NodeContainer node, String... command) {
        Container.ExecResult result = call(node, Duration.ofSeconds(5), command);
        assertThat(result.getExitCode()).as(result.getStdout()).isEqualTo(1);
        return result.getStderr();
    }

    private static Container.ExecResult call(NodeContainer node, Duration timeout, String... command) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("--timeout", String.valueOf(timeout.toMillis())));
        return node.murmur(arguments);
    }

    private static boolean responds(NodeContainer node) {
        try {
            return node.get("/health/live").status() == 200;
        } catch (IOException e) {
            return false;
        }
    }
}

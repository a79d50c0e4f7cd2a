package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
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
 * Runs two regions of three nodes, with a round trip of 50 ms between them, through a cut, its healing and the loss of
 * a region. The remote region is the one with the majority of the ring's voters. Clients reach all nodes without delay.
 */
@Tag("docker")
@Tag("soak")
@Testcontainers(disabledWithoutDocker = true)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RegionsTest {

    private static final Duration ROUND_TRIP = Duration.ofMillis(50);
    private static final int WARM_UP_REQUESTS = 500;
    private static final int SAMPLES = 40;
    private static final int KEYS = 20;
    private static final int NO_RESTART_EXIT_CODE = 2;

    private final Map<String, LinkFaults> links = new HashMap<>();
    private ZoneCluster cluster;
    private List<NodeContainer> local;
    private List<NodeContainer> remote;

    @BeforeAll
    void start() {
        cluster = ZoneCluster.startRegions();
        int westVoters = 0;
        for (JsonNode voter : cluster.node("e1").getJson("/ring").path("voters")) {
            westVoters += voter.asText().startsWith("w") ? 1 : 0;
        }
        String majority = westVoters == 3 ? "zone-w" : "zone-e";
        local = cluster.nodesNotOf(majority);
        remote = cluster.nodesOf(majority);
        local.forEach(node -> links.put(node.name(), new LinkFaults(node, remote, 0, ROUND_TRIP.dividedBy(2))));
        remote.forEach(node -> links.put(node.name(), new LinkFaults(node, local, 0, ROUND_TRIP.dividedBy(2))));
    }

    @AfterAll
    void close() {
        try {
            links.values().forEach(LinkFaults::close);
        } finally {
            cluster.close();
        }
    }

    /** Prints the latency of each level. The next test proves that local levels need no other region. */
    @Test
    @Order(1)
    void globalLevelsWaitForTheOtherRegion() throws IOException {
        try (RespClient redis = connect(local)) {
            for (int i = 0; i < WARM_UP_REQUESTS; i++) {
                redis.run("SET warm-up-" + i + " 1");
                redis.run("GET warm-up-" + i);
                redis.run("MURMUR WITH SERIAL LOCAL_SERIAL INCR warm-up-" + i);
            }
            System.out.println("| Command | Level | Median, ms | 90th percentile, ms |");
            for (String level : List.of("LOCAL_ONE", "LOCAL_QUORUM", "QUORUM", "EACH_QUORUM", "ALL")) {
                measure(redis, "WRITE", level, "SET KEY value", "OK");
                measure(redis, "READ", level, "GET KEY", "\"value\"");
            }
            measure(redis, "WRITE", "LOCAL_QUORUM", "DEL KEY", "1");
            measure(redis, "SERIAL", "LOCAL_SERIAL", "INCR KEY", "1");
            measure(redis, "SERIAL", "SERIAL", "INCR KEY", "1");
        }
    }

    private static void measure(RespClient redis, String kind, String level, String command, String expected)
            throws IOException {
        long[] nanos = new long[SAMPLES];
        for (int i = 0; i < SAMPLES; i++) {
            String line = "MURMUR WITH " + kind + " " + level + " " + command.replace("KEY", level + i);
            long start = System.nanoTime();
            String reply = redis.run(line);
            nanos[i] = System.nanoTime() - start;
            // A read at LOCAL_ONE may miss a write at LOCAL_ONE.
            assertThat(reply).as(line).isIn(expected, level.equals("LOCAL_ONE") ? "nil" : expected);
        }
        Arrays.sort(nanos);
        System.out.printf(
                Locale.ROOT,
                "| `%s` | %s | %.1f | %.1f |%n",
                command.substring(0, command.indexOf(' ')),
                level,
                nanos[SAMPLES / 2] / 1e6,
                nanos[SAMPLES * 9 / 10] / 1e6);
        if (!level.startsWith("LOCAL")) {
            assertThat(nanos[0]).as("%s at %s", command, level).isGreaterThanOrEqualTo(ROUND_TRIP.toNanos());
        }
    }

    @Test
    @Order(2)
    void bothRegionsServeDuringCutAndConvergeAfterIt() throws IOException {
        try (RespClient here = connect(local);
                RespClient there = connect(remote)) {
            assertThat(here.run("MURMUR WITH WRITE ALL SET stale value")).isEqualTo("OK");
            cut();

            assertThat(here.run("DEL absent")).startsWith("(error)");
            assertThat(here.run("MURMUR LEVEL WRITE LOCAL_QUORUM")).isEqualTo("OK");
            assertThat(there.run("MURMUR LEVEL WRITE LOCAL_QUORUM")).isEqualTo("OK");
            assertThat(here.run("DEL stale")).isEqualTo("1");
            assertThat(there.run("GET stale")).isEqualTo("\"value\"");
            assertThat(there.run("SET remote value")).isEqualTo("OK");
            assertThat(here.run("MURMUR WITH WRITE QUORUM SET global value")).startsWith("(error)");
            assertThat(here.run("INCR counter")).startsWith("(error)").containsIgnoringCase("LOCAL_SERIAL");
            for (String command : List.of("INCR counter", "EXPIRE counter 3600", "SETNX new value", "HSET hash f v")) {
                assertThat(here.run("MURMUR WITH SERIAL LOCAL_SERIAL " + command))
                        .as(command)
                        .isEqualTo("1");
            }

            heal();
            cluster.awaitStable();
            cluster.awaitConvergence(ZoneCluster.TIMEOUT);

            assertThat(there.run("GET stale")).isEqualTo("nil");
            assertThat(there.run("GET counter")).isEqualTo("\"1\"");
            assertThat(here.run("GET remote")).isEqualTo("\"value\"");
        }
    }

    @Test
    @Order(3)
    void recoveryFencesRegionThatKeptRunning() throws IOException {
        String recover =
                "ring recover --region " + remote.getFirst().getEnvMap().get("MURMUR_REGION");
        try (MurmurClient client = MurmurClient.builder()
                        .seed(remote.getFirst().name() + ":" + NodeContainer.PORT)
                        .startTimeout(ZoneCluster.TIMEOUT)
                        .requestTimeout(Duration.ofSeconds(20))
                        .build();
                RespClient here = connect(local);
                RespClient there = connect(remote)) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            IntStream.range(0, KEYS).forEach(i -> cache.put("kept-" + i, "before", ConsistencyLevel.QUORUM));
            assertThat(murmur(local, recover, 1)).contains("still reachable");
            cut();
            murmur(remote, "cache create remote-only", 0);

            String dryRun = murmur(local, recover, 0);
            System.out.println(dryRun);
            assertThat(dryRun).contains("3 of 5 voters");
            System.out.println(murmur(
                    local,
                    recover + " "
                            + dryRun.substring(dryRun.indexOf("--confirm")).strip(),
                    0));

            assertThat(here.run("INCR after-recovery")).isEqualTo("1");
            assertThat(there.run("MURMUR LEVEL WRITE LOCAL_QUORUM")).isEqualTo("OK");
            for (int i = 0; i < KEYS; i++) {
                assertThat(there.run("SET kept-" + i + " fenced")).isEqualTo("OK");
            }
            Await.until(
                    "the client follows the survivors",
                    ZoneCluster.TIMEOUT,
                    () -> cache.get("kept-0", ConsistencyLevel.LOCAL_QUORUM).equals(Optional.of("before")));

            // A relay must end before its container does.
            remote.forEach(
                    node -> Objects.requireNonNull(links.get(node.name())).close());
            heal();
            for (NodeContainer node : remote) {
                awaitExit(node);
                assertThat(node.state().getExitCodeLong()).isEqualTo(NO_RESTART_EXIT_CODE);
                assertThat(node.getLogs()).contains("this node is fenced");
            }
            remote.getFirst().startAgain();
            awaitExit(remote.getFirst());
            assertThat(remote.getFirst().getLogs()).contains("murmur node: this node is fenced");

            remote.forEach(cluster::destroy);
            cluster.awaitStable();
            IntStream.range(0, KEYS)
                    .forEach(i -> assertThat(cache.get("kept-" + i, ConsistencyLevel.ALL))
                            .contains("before"));
            assertThat(local.getFirst().get("/caches").body()).doesNotContain("remote-only");
        }
    }

    @Test
    @Order(4)
    void regionCanBeAddedAgain() throws IOException {
        assertThat(cluster.nodes()).as("the previous test has removed a region").hasSameElementsAs(local);
        links.values().forEach(LinkFaults::close);
        String region = Objects.requireNonNull(remote.getFirst().getEnvMap().get("MURMUR_REGION"));
        List<NodeContainer> fresh = cluster.createRegion(region);
        Startables.deepStart(fresh).join();
        cluster.awaitStable();

        try (RespClient redis = connect(fresh)) {
            for (int i = 0; i < KEYS; i++) {
                assertThat(redis.run("GET kept-" + i)).isEqualTo("\"before\"");
            }
        }
    }

    private void cut() {
        local.forEach(node -> Objects.requireNonNull(links.get(node.name())).cut());
        Await.until(
                "each region sees the other dead",
                ZoneCluster.TIMEOUT,
                () -> seeDead(local, remote) && seeDead(remote, local));
    }

    private void heal() {
        local.forEach(node -> Objects.requireNonNull(links.get(node.name())).heal());
    }

    private static boolean seeDead(List<NodeContainer> viewers, List<NodeContainer> others) {
        return viewers.stream()
                .allMatch(viewer -> others.stream()
                        .allMatch(other -> viewer.stateOf(other.name()).equals("dead")));
    }

    private static void awaitExit(NodeContainer node) {
        Await.until(node.name() + " exits", ZoneCluster.TIMEOUT, () -> !node.isRunning());
    }

    private static RespClient connect(List<NodeContainer> region) throws IOException {
        return new RespClient(new Socket(region.getFirst().zoneAddress(), 6379));
    }

    /** Runs a command on a region's first node, verifies its exit code, and returns its output. */
    private static String murmur(List<NodeContainer> region, String command, int exitCode) {
        Container.ExecResult result = region.getFirst().murmur(List.of(command.split(" ")));
        String output = result.getStderr() + result.getStdout();
        assertThat(result.getExitCode()).as(output).isEqualTo(exitCode);
        return output;
    }
}

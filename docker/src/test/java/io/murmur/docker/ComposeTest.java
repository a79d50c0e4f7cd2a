package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Testcontainers;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClusterClient;

/** Runs the cluster in {@code compose.yaml} through its script, as an operator would. */
@Tag("docker")
@Tag("soak")
@Testcontainers(disabledWithoutDocker = true)
class ComposeTest {

    private static final Path FOLDER = Path.of("").toAbsolutePath();

    /** Differs from the script's default, so that the test cannot stop a cluster that is in use. */
    private static final String PROJECT = "murmur-test";

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    /** Enough keys to reach every node. */
    private static final List<String> KEYS =
            IntStream.range(0, 100).mapToObj(i -> "key-" + i).toList();

    @AfterEach
    void down() {
        compose("down", "--volumes");
    }

    @Test
    void theClusterStartsServesScalesAndStopsCleanly() throws IOException {
        compose("up");
        assertThat(members())
                .containsExactlyInAnyOrder(
                        "a1 zone-a", "a2 zone-a", "b1 zone-b", "b2 zone-b", "c1 zone-c", "c2 zone-c");

        assertThat(compose("client").lines()).endsWith("hello");
        checkAdvertisedAddresses();
        writeFromHost("six");
        checkRedisClientsOnHost("six");

        compose("scale", "zone-b", "1");
        assertThat(members())
                .hasSize(7)
                .filteredOn(member -> member.endsWith(" zone-b"))
                .hasSize(3);
        writeFromHost("seven");
        compose("scale", "zone-b", "0");
        assertThat(members()).hasSize(6);

        compose("down");
        assertThat(listProjectResources("ps", "--all")).isEmpty();
        assertThat(listProjectResources("network", "ls")).isEmpty();
        assertThat(listProjectResources("volume", "ls")).hasSize(7);

        compose("down", "--volumes");
        assertThat(listProjectResources("volume", "ls")).isEmpty();
    }

    /** Verifies that the host is given the published ports, and a container the nodes' names. */
    private static void checkAdvertisedAddresses() throws IOException {
        assertThat(get("/cluster").path("nodes").findValuesAsText("address"))
                .containsExactlyInAnyOrderElementsOf(IntStream.rangeClosed(7101, 7106)
                        .mapToObj(port -> "127.0.0.1:" + port)
                        .toList());
        for (String node : List.of("a1", "a2", "b1")) {
            String request =
                    "exec 3<>/dev/tcp/" + node + "/8101; printf 'GET /cluster HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3";
            assertThat(compose("exec", "-T", "a1", "bash", "-c", request))
                    .contains("c2:7101")
                    .doesNotContain("127.0.0.1");
        }
    }

    private static void writeFromHost(String value) {
        try (MurmurClient client = MurmurClient.builder().seed("127.0.0.1:7101").build()) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            KEYS.forEach(key -> cache.put(key, value));
            assertThat(KEYS).allSatisfy(key -> assertThat(cache.get(key)).contains(value));
        }
    }

    private static void checkRedisClientsOnHost(String value) {
        try (RedisClusterClient cluster = RedisClusterClient.create(new HostAndPort("127.0.0.1", 16379))) {
            assertThat(KEYS).extracting(cluster::get).containsOnly(value);
        }
        for (int port = 26379; port <= 26384; port++) {
            try (Jedis sentinel = new Jedis("127.0.0.1", port)) {
                Map<String, String> master = sentinel.sentinelMasters().getFirst();
                try (Jedis redis = new Jedis(master.get("ip"), Integer.parseInt(master.get("port")))) {
                    assertThat(redis.get(KEYS.getFirst())).isEqualTo(value);
                }
            }
        }
    }

    private static String compose(String... arguments) {
        return Shell.run(
                        FOLDER,
                        TIMEOUT,
                        Stream.concat(
                                        Stream.of("env", "COMPOSE_PROJECT_NAME=" + PROJECT, "./compose"),
                                        Stream.of(arguments))
                                .toList())
                .orFail();
    }

    /** Lists the project's Docker containers, networks or volumes. */
    private static List<String> listProjectResources(String... list) {
        List<String> command = new ArrayList<>(List.of("docker"));
        command.addAll(List.of(list));
        command.addAll(List.of("--quiet", "--filter", "label=com.docker.compose.project=" + PROJECT));
        return Shell.run(command).lines().toList();
    }

    /** Returns the ring's members, as reported on the published HTTP port of a1. */
    private static List<String> members() throws IOException {
        List<String> members = new ArrayList<>();
        get("/ring")
                .path("members")
                .forEach(member -> members.add(
                        member.path("name").asText() + " " + member.path("zone").asText()));
        return members;
    }

    private static JsonNode get(String path) throws IOException {
        return new ObjectMapper()
                .readTree(URI.create("http://127.0.0.1:8101" + path).toURL().openStream());
    }
}

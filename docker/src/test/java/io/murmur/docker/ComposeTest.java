package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Testcontainers;

/** Runs the cluster in {@code compose.yaml} through its script, as an operator would. */
@Tag("docker")
@Tag("soak")
@Testcontainers(disabledWithoutDocker = true)
class ComposeTest {

    private static final Path FOLDER = Path.of("").toAbsolutePath();

    /** Differs from the script's default, so that the test cannot stop a cluster that is in use. */
    private static final String PROJECT = "murmur-test";

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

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

        compose("scale", "zone-b", "1");
        assertThat(members())
                .hasSize(7)
                .filteredOn(member -> member.endsWith(" zone-b"))
                .hasSize(3);
        compose("scale", "zone-b", "0");
        assertThat(members()).hasSize(6);

        compose("down");
        assertThat(listProjectResources("ps", "--all")).isEmpty();
        assertThat(listProjectResources("network", "ls")).isEmpty();
        assertThat(listProjectResources("volume", "ls")).hasSize(7);

        compose("down", "--volumes");
        assertThat(listProjectResources("volume", "ls")).isEmpty();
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
        JsonNode ring = new ObjectMapper()
                .readTree(URI.create("http://127.0.0.1:8101/ring").toURL().openStream());
        List<String> members = new ArrayList<>();
        ring.path("members")
                .forEach(member -> members.add(
                        member.path("name").asText() + " " + member.path("zone").asText()));
        return members;
    }
}

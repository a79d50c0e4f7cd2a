package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.config.NodeConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Renders the Helm chart without a cluster. {@link KubernetesTest} installs it. */
@Tag("chart")
class ChartTest {

    private static final String SECURE =
            "security.tlsSecret=tls,security.usersSecret=users,serviceMonitor.enabled=true";

    @Test
    void passesLint() {
        helm("lint --strict chart").orFail();
        helm("lint --strict chart --set " + SECURE).orFail();
    }

    @Test
    void usesTheLocalImageUnlessPackagedForARelease(@TempDir Path folder) throws IOException {
        assertThat(render("chart").findValuesAsText("image")).containsOnly("murmur:local");
        helm("package chart --version 1.2.3 --app-version 1.2.3 --destination " + folder)
                .orFail();
        assertThat(render(folder + "/murmur-1.2.3.tgz").findValuesAsText("image"))
                .containsOnly("murmur:1.2.3");
    }

    @Test
    void leavesScalingAndRestartsToTheRolloutJob() throws IOException {
        JsonNode scaled = render("chart --set zones.a.nodes=3");
        JsonNode set = scaled.path("StatefulSet murmur-a");

        assertThat(set).isEqualTo(render("chart").path("StatefulSet murmur-a"));
        assertThat(set.at("/spec/updateStrategy/type").asText()).isEqualTo("OnDelete");
        assertThat(scaled.path("Job murmur-rollout").findPath("args"))
                .map(JsonNode::asText)
                .contains("murmur-a=3", "murmur-b=1", "murmur-c=1");
    }

    @Test
    void nodeAcceptsTheEnvironmentAndOneZoneHasThreeSeeds() throws IOException {
        JsonNode objects = render("chart --set zones.a.nodes=5,zones.b=null,zones.c=null," + SECURE
                + " --set-json config.max-pending=1000000 --set config.timeouts\\.drain=3s");
        Map<String, String> environment = new HashMap<>();
        for (JsonNode variable : objects.path("StatefulSet murmur-a").findPath("env")) {
            String value = variable.path("value").asText("value-from-kubernetes");
            environment.put(variable.path("name").asText(), value.replace("$(POD_NAME)", "murmur-a-2"));
        }

        NodeConfiguration configuration = ConfigurationReader.read(null, environment, Map.of());

        assertThat(configuration.seeds()).hasSize(3).contains(configuration.advertisedHost() + ":7101");
        assertThat(configuration.drainTimeout()).hasSeconds(3);
    }

    @Test
    void serviceMonitorScrapesEachNodeOnceWithTheToken() throws IOException {
        JsonNode objects = render("chart --set httpTokenSecret=mine," + SECURE);
        JsonNode monitor = objects.path("ServiceMonitor murmur");

        assertThat(monitor.at("/spec/selector/matchLabels"))
                .isEqualTo(objects.at("/Service murmur-nodes/metadata/labels"))
                .isNotEqualTo(objects.at("/Service murmur/metadata/labels"));
        assertThat(monitor.at("/spec/endpoints/0/authorization/credentials/name")
                        .asText())
                .isEqualTo("mine");
        assertThat(objects.has("Secret mine")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            replicaCount=5               | replicaCount
            zones.a.nodes=0              | /zones/a/nodes
            zones.East.nodes=1           | East
            persistence.size=10GB        | /persistence/size
            resources.limits.memory=null | /resources/limits
            config.timeouts.drain=3s     | /config/timeouts
            zones.c=null                 | 2 nodes cannot hold 3 replicas
            config.port=7000             | the chart manages the setting
            security.tlsSecret=tls       | set both
            """)
    void rejectsInvalidValues(String values, String error) {
        Shell.Outcome outcome = helm("template murmur chart --set " + values);

        assertThat(outcome.exitCode()).isOne();
        assertThat(outcome.output()).contains(error);
    }

    /** Returns the rendered objects, with keys such as "Service murmur". */
    private static JsonNode render(String arguments) throws IOException {
        YAMLMapper yaml = new YAMLMapper();
        Map<String, JsonNode> objects = new HashMap<>();
        String text = helm("template murmur " + arguments).orFail();
        try (MappingIterator<JsonNode> documents =
                yaml.readerFor(JsonNode.class).readValues(text)) {
            for (JsonNode object : documents.readAll()) {
                objects.put(
                        object.path("kind").asText() + " "
                                + object.at("/metadata/name").asText(),
                        object);
            }
        }
        return yaml.valueToTree(objects);
    }

    private static Shell.Outcome helm(String arguments) {
        return Shell.run(Path.of("."), Duration.ofMinutes(1), List.of(("./kubernetes helm " + arguments).split(" ")));
    }
}

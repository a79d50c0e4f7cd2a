package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.fixtures.Await;
import io.murmur.node.PlantedIncident;
import io.murmur.node.TestCluster;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code murmur top} against a node that has a problem for each of its lists. */
class TopTest {

    private static String top(TestCluster cluster, String... options) {
        StringWriter out = new StringWriter();
        String[] arguments = Stream.concat(
                        Stream.of(
                                "top",
                                "--http",
                                "127.0.0.1:" + cluster.node("a").httpPort()),
                        Stream.of(options))
                .toArray(String[]::new);
        int exitCode = Main.run(new PrintWriter(out), new PrintWriter(out), arguments);
        assertThat(exitCode).as(out.toString()).isZero();
        return out.toString();
    }

    @Test
    void rejectsCacheWithoutKey() {
        StringWriter err = new StringWriter();

        int exitCode = Main.commandLine("top").setErr(new PrintWriter(err)).execute("top", "--cache", "sessions");

        assertThat(exitCode).isNotZero();
        assertThat(err.toString()).contains("--cache needs --key");
    }

    @Test
    void findsThePlantedProblemsAndShowsAKey(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                PlantedIncident incident = new PlantedIncident(cluster)) {
            incident.run("SET", "clear\033[2J", "v", "EX", "3600");
            Pattern expected = Pattern.compile(
                    String.join(
                            ".*",
                            "Answers of 1 of 1 nodes",
                            "HOT KEYS",
                            "[0-9] % +default +clear\\\\x1b\\[2J",
                            "SPACE",
                            "MiB +4000 +hash +default +cart:wholesale",
                            "SLOW REQUESTS",
                            "slowest +total",
                            "count +total +max +command",
                            "[0-9] +eval",
                            "latest +total",
                            "eval +default +report:daily",
                            "QUEUES AND LOCKS",
                            "40 +37 +3 +[0-9.]+ (s|min) +stream +billing +default +orders:new",
                            "0 +[0-9.]+ (s|min) +lock +murmur.locks +lock:invoice:42"),
                    Pattern.DOTALL);

            Await.until("the report has all problems", () -> {
                incident.heat("clear\033[2J", 200);
                incident.runSlowCommand();
                return expected.matcher(top(cluster)).find();
            });

            assertThat(top(cluster, "--key", "clear\\x1b[2J"))
                    .contains("type:      string", "size:      1 B", "expires:   in ", "All replicas agree.")
                    .doesNotContain("\033");
            JsonNode json = new ObjectMapper().readTree(top(cluster, "--json"));
            assertThat(json.at("/space/largest/0/key").asText()).isEqualTo(PlantedIncident.LARGE_KEY);
        }
    }
}

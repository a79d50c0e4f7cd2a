package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a real node reports about a CPU limit that it reaches. */
@Tag("faults")
class CpuThrottlingTest {

    /** At least 70 % of the limit are used, at least 50 % of the periods are throttled, and threads wait. */
    private static final Pattern STARVED = Pattern.compile("([7-9]\\d|100) % +([5-9]\\d|100) % +[1-9]\\d* % +a\n");

    @Test
    void topStatusAndMetricsShowThrottling(@TempDir Path folder) throws Exception {
        try (ControlGroup limit = ControlGroup.ofCores(0.2);
                NodeProcesses cluster = NodeProcesses.started(folder, 1, "resp.hold-sockets=false");
                RespClient client = new RespClient(cluster.respPort(0))) {
            String http = "127.0.0.1:" + cluster.httpPort(0);
            assertThat(client.execute("EVAL", "return 1", "0")).isEqualTo("1");
            limit.add(cluster.process(0));

            Await.until("top shows the starved node", () -> {
                keepBusy(client);
                return STARVED.matcher(run("top", "--http", http)).find();
            });

            assertThat(run("status", "--http", http)).contains("The CPU limit is reached");
            try (InputStream metrics =
                    URI.create("http://" + http + "/metrics").toURL().openStream()) {
                assertThat(new String(metrics.readAllBytes(), StandardCharsets.UTF_8))
                        .contains("murmur_cpu_limit_cores 0.2\n")
                        .containsPattern("murmur_cpu_throttled_periods_total [1-9]")
                        .containsPattern("murmur_cpu_throttled_seconds_total [1-9]")
                        .containsPattern("murmur_cpu_wait_seconds_total [1-9]");
            }
        }
    }

    private static void keepBusy(RespClient client) {
        try {
            client.execute("EVAL", "for i = 1, 1e6 do end", "0");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String run(String... arguments) {
        StringWriter output = new StringWriter();
        Main.run(new PrintWriter(output, true), new PrintWriter(output, true), arguments);
        return output.toString();
    }
}

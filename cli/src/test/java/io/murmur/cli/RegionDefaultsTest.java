package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills the node processes of three regions in turn, and verifies that the default levels keep a session deleted. */
@Tag("faults")
@Timeout(300)
class RegionDefaultsTest {

    @Test
    void expireDoesNotRestoreADeletedSession(@TempDir Path folder) throws Exception {
        try (NodeProcesses nodes = NodeProcesses.builder(folder.resolve("cluster"), 3)
                .settings("partitions=16")
                .command((node, command) -> Stream.concat(command.stream(), Stream.of("--region=region-" + node))
                        .toList())
                .start()) {
            assertThat(run(nodes, 0, "MURMUR WITH WRITE all MSET two alice one bob"))
                    .isEqualTo("OK");
            nodes.kill(2);
            Await.until(
                    "two regions serve writes",
                    () -> run(nodes, 0, "SET probe 1").equals("OK"));
            assertThat(run(nodes, 0, "DEL two")).isEqualTo("1");
            nodes.kill(1);
            assertThat(run(nodes, 0, "DEL one")).startsWith("(error)");
            nodes.kill(0);

            nodes.start(1);
            nodes.restart(2);
            assertThat(run(nodes, 2, "EXPIRE two 3600")).isEqualTo("0");
            assertThat(run(nodes, 2, "EXPIRE one 3600")).isEqualTo("1");
            nodes.restart(0);
            nodes.awaitReady();
            Await.until(
                    "all regions serve writes",
                    () -> run(nodes, 0, "MURMUR WITH WRITE all SET probe 2").equals("OK"));
            CliRunner.run(0, "repair --full --http 127.0.0.1:" + nodes.httpPort(0));

            for (int node = 0; node < 3; node++) {
                assertThat(run(nodes, node, "MURMUR WITH READ one EXISTS two")).isEqualTo("0");
                assertThat(run(nodes, node, "GET one")).isEqualTo("\"bob\"");
            }
        }
    }

    private static String run(NodeProcesses nodes, int node, String command) {
        try (RespClient redis = new RespClient(nodes.respPort(node))) {
            return redis.run(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

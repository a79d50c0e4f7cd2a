package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that blocking commands keep waiting while their keys have no quorum. */
@Timeout(60)
class RespBlockingOutageTest {
    private static final List<String> COMMANDS = List.of(
            "BLPOP popped 0",
            "BLMOVE moved target LEFT RIGHT 0",
            "XREAD BLOCK 0 STREAMS stream 0",
            "XREADGROUP GROUP group consumer BLOCK 0 STREAMS stream >");

    private static String run(RespClient client, String line) {
        try {
            return client.run(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void commandsReceiveElementsAfterTheOutage(@TempDir Path folder) throws Exception {
        List<RespClient> workers = new ArrayList<>();
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                RespClient client = new RespClient(cluster.node("a").respPort())) {
            assertThat(client.run("XGROUP CREATE stream group 0 MKSTREAM")).isEqualTo("OK");
            cluster.stop("b");
            cluster.stop("c");
            Await.until("the quorum is lost", () -> run(client, "LLEN popped").contains("CLUSTERDOWN"));

            for (String command : COMMANDS) {
                workers.add(client.newConnection());
                workers.getLast().send(command.split(" "));
            }
            // A command counts as blocked once its first attempt has ended.
            Await.until("all commands wait", () -> run(client, "INFO clients").contains("blocked_clients:4\r\n"));
            cluster.start("b");
            cluster.start("c");
            cluster.awaitConnected();
            assertThat(client.run("RPUSH popped job")).isEqualTo("1");
            assertThat(client.run("RPUSH moved job")).isEqualTo("1");
            assertThat(client.run("XADD stream 1 field job")).contains("1-0");

            for (RespClient worker : workers) {
                assertThat(worker.receive()).contains("job");
            }
        } finally {
            for (RespClient worker : workers) {
                worker.close();
            }
        }
    }
}

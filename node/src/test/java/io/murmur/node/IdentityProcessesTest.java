package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.BlockingCache;
import io.murmur.client.MurmurClient;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Processes that are not what a cluster takes them for: a copy of a node's folder, and another cluster's node at a dead node's address. */
@Tag("soak")
@Timeout(180)
class IdentityProcessesTest {

    private static final Pattern COUNTED = Pattern.compile("(?m)^murmur_strangers_refused_total [1-9]");

    @TempDir
    Path folder = Path.of("");

    @Test
    void aCopyEndsWithAnErrorAndAStrangerIsCountedAndChangesNothing() throws Exception {
        try (LocalCluster cluster = AllKilledTest.cluster(folder);
                MurmurClient client = NodeProcesses.client(cluster)) {
            BlockingCache<String, String> cache = TestCluster.strings(client);
            cache.put("key", "value");

            Path copies = folder.resolve("copies");
            try (LocalCluster copy = alone(copies, cluster.port(5))) {
                cluster.kill(0);
                IdentityTest.copy(folder.resolve("cluster/a"), copies.resolve("a"));
                cluster.start(0);
                cluster.awaitReady(0);
                copy.start(0);

                assertThat(copy.process(0).waitFor()).isEqualTo(3);
                assertThat(Files.readString(copies.resolve("a.log"))).contains("copy", "--replace");

                // Nor does it take the place of the original while that restarts.
                cluster.kill(0);
                copy.start(0);
                assertThat(copy.process(0).waitFor()).isEqualTo(3);
                cluster.start(0);
                cluster.awaitReady(0);
            }

            cluster.kill(2);
            try (LocalCluster stranger = alone(folder.resolve("stranger"), cluster.port(2))) {
                stranger.start(0);
                stranger.awaitReady(0);
                Await.until(
                        "a member has met the stranger",
                        () -> COUNTED.matcher(page(cluster, "/metrics")).find());

                for (int call = 0; call < 20; call++) {
                    assertThat(cache.get("key")).contains("value");
                }
                assertThat(cluster.isReady(0)).isTrue();

                cluster.kill(1);
                Await.until(
                        "the last member is not ready",
                        () -> page(cluster, "/health/ready").contains("of the 3 owners"));
            }
        }
    }

    private static LocalCluster alone(Path folder, int port) throws IOException {
        LocalCluster one = new LocalCluster(
                folder, port, 1, 1, NodeProcesses.flags("resp.hold-sockets=false"), NodeProcesses.JVM_FLAGS);
        one.prepareFolder();
        return one;
    }

    /** Returns what the first node answers; nothing when it does not. */
    private static String page(LocalCluster cluster, String path) {
        try {
            return Objects.requireNonNullElse(cluster.text(0, path), "");
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}

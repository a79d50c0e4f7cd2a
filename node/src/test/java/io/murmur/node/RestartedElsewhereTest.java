package io.murmur.node;

import io.murmur.fixtures.RespClient;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node process that is restarted under its name at another address, as containers are: the others find it there. */
@Tag("slow")
class RestartedElsewhereTest {

    private static final int NODES = 3;

    /** A JVM goes by the address that a name had for 30 s, unless it is told otherwise. */
    private static final Duration SOON = Duration.ofSeconds(20);

    @TempDir
    Path folder = Path.of("");

    private int lastByte = 1;

    @Test
    void theOthersFindItAtOnce() throws Exception {
        tellNames();
        try (LocalCluster cluster = cluster();
                RespClient other = new RespClient(cluster.respPort(1))) {
            cluster.process(0).destroy();
            Await.until("the others have missed it", () -> !slots(other).contains("a.murmur.test"));
            lastByte = 9;
            tellNames();
            cluster.start(0);
            cluster.awaitReady(0);

            Await.until("it is found", SOON, () -> slots(other).contains("a.murmur.test"));
        }
    }

    private static String slots(RespClient client) {
        try {
            return client.say("CLUSTER SLOTS");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path names() {
        return folder.resolve("hosts");
    }

    private void tellNames() throws IOException {
        Files.writeString(
                names(),
                address(0) + " a.murmur.test\n" + address(1) + " b.murmur.test\n" + address(2) + " c.murmur.test\n");
    }

    private String address(int node) {
        return "127.0.0." + (node == 0 ? lastByte : 1);
    }

    private LocalCluster cluster() throws IOException, InterruptedException {
        LocalCluster.Hosts hosts = new LocalCluster.Hosts() {
            @Override
            public String address(int node) {
                return RestartedElsewhereTest.this.address(node);
            }

            @Override
            public String name(int node) {
                return LocalCluster.name(node) + ".murmur.test";
            }
        };
        List<String> jvmFlags = new ArrayList<>(NodeProcesses.JVM_FLAGS);
        jvmFlags.add("-Djdk.net.hosts.file=" + names());
        return NodeProcesses.started(new LocalCluster(
                folder.resolve("cluster"),
                NodeProcesses.basePort(),
                NODES,
                NODES,
                NodeProcesses.flags("resp.hold-sockets=false"),
                jvmFlags,
                hosts));
    }
}

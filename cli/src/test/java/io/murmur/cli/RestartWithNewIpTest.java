package io.murmur.cli;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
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

/** Verifies that peers find a node that restarts with the same host name and a new IP address, as containers do. */
@Tag("faults")
class RestartWithNewIpTest {

    private static final int NODES = 3;

    /** Shorter than the JVM's default DNS cache TTL of 30 s. */
    private static final Duration RECONNECT_TIMEOUT = Duration.ofSeconds(20);

    @TempDir
    Path folder = Path.of("");

    private int lastByte = 1;

    @Test
    void peersResolveNewAddressPromptly() throws Exception {
        writeHostsFile();
        try (LocalCluster cluster = cluster();
                RespClient other = new RespClient(cluster.clusterModePort(1))) {
            cluster.process(0).destroy();
            Await.until("peers detect the stop", () -> !slots(other).contains("a.murmur.test"));
            lastByte = 9;
            writeHostsFile();
            cluster.start(0);
            cluster.awaitReady(0);

            Await.until("peers reconnect", RECONNECT_TIMEOUT, () -> slots(other).contains("a.murmur.test"));
        }
    }

    private static String slots(RespClient client) {
        try {
            return client.run("CLUSTER SLOTS");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path hostsFile() {
        return folder.resolve("hosts");
    }

    private void writeHostsFile() throws IOException {
        Files.writeString(
                hostsFile(),
                address(0) + " a.murmur.test\n" + address(1) + " b.murmur.test\n" + address(2) + " c.murmur.test\n");
    }

    private String address(int node) {
        return "127.0.0." + (node == 0 ? lastByte : 1);
    }

    private LocalCluster cluster() throws IOException, InterruptedException {
        LocalCluster.Hosts hosts = new LocalCluster.Hosts() {
            @Override
            public String address(int node) {
                return RestartWithNewIpTest.this.address(node);
            }

            @Override
            public String name(int node) {
                return LocalCluster.name(node) + ".murmur.test";
            }
        };
        List<String> jvmFlags = new ArrayList<>(NodeProcesses.SMALL_JVM);
        jvmFlags.add("-Djdk.net.hosts.file=" + hostsFile());
        return NodeProcesses.builder(folder.resolve("cluster"), NODES)
                .settings("resp.hold-sockets=false")
                .jvmOptions(jvmFlags.toArray(String[]::new))
                .hosts(hosts)
                .start();
    }
}

package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.node.net.ConnectionSnapshot;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a seed address that leads back to the node itself, as that of a load balancer may. */
class OwnSeedTest {

    @Test
    void nodeThatMeetsOnlyItselfFoundsNoCluster(@TempDir Path folder) throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket balancer = new ServerSocket(FreePorts.reserve(), 0, loopback);
                TestCluster cluster = new TestCluster(folder, List.of("a"), Map.of())) {
            Node node = cluster.start("a", "seeds", "127.0.0.1:" + balancer.getLocalPort());
            try (Socket from = balancer.accept();
                    Socket to = new Socket(loopback, cluster.port("a"))) {
                relay(from, to);
                relay(to, from);
                Await.until(
                        "the node has met itself",
                        () -> node.control().links().join().stream()
                                .anyMatch(ConnectionSnapshot::isWritable));

                assertThat(node.engine()
                                .queryCluster(view -> node.control().notServingReason())
                                .join())
                        .contains("waiting to reach 1 of 1 seeds");
            }
        }
    }

    private static void relay(Socket from, Socket to) {
        Thread.ofPlatform().daemon().start(() -> {
            try {
                from.getInputStream().transferTo(to.getOutputStream());
            } catch (IOException e) {
                // The test has closed the sockets.
            }
        });
    }
}

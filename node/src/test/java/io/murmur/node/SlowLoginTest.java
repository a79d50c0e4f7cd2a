package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import io.murmur.protocol.WireCredentials;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import javax.net.SocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Redis port's login timeout on a node that is slow to check passwords. */
@Tag("soak")
@Timeout(90)
class SlowLoginTest {

    @Test
    void timeoutDisconnectsASilentClientButNotOneThatWaitsForItsCheck(@TempDir Path folder) throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        Map<String, String> settings = new HashMap<>(files.settings());
        settings.put("resp.port", "0");
        SocketFactory tls = Tls.context(Pem.certificates(files.file("ca.pem"))).getSocketFactory();
        Semaphore hashing = new Semaphore(0);
        try (TestCluster cluster = new TestCluster(folder.resolve("data"), List.of("a"), settings)) {
            cluster.start("a", files.certificate("a"));
            Node node = cluster.node("a");
            Objects.requireNonNull(node.security())
                    .authenticator()
                    .check(
                            new WireCredentials.Password("alice", "guess"),
                            new EmbeddedChannel(),
                            v -> hashing.acquireUninterruptibly());
            try (RespClient waiting = new RespClient(tls.createSocket("127.0.0.1", node.respPort()))) {
                waiting.send("AUTH", "alice", "alicealice");
                try (RespClient silent = new RespClient(tls.createSocket("127.0.0.1", node.respPort()))) {
                    assertThat(silent.run("PING")).contains("NOAUTH");
                    assertThat(silent.isClosed()).isTrue();
                } finally {
                    hashing.release();
                }

                assertThat(waiting.receive()).contains("OK");
            }
        }
    }
}

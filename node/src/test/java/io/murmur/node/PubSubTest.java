package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import io.murmur.peer.PubSubMessage;
import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests pub/sub with the publisher and the subscriber at different nodes. */
@Timeout(120)
class PubSubTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private TestCluster cluster;
    private RespClient publisher;
    private RespClient subscriber;

    @BeforeEach
    void connect() throws Exception {
        cluster = CLUSTER.get();
        publisher = new RespClient(cluster.node("a").respPort());
        subscriber = new RespClient(cluster.node("b").respPort());
        subscriber.run("SUBSCRIBE news");
    }

    @AfterEach
    void disconnect() throws IOException {
        publisher.close();
        subscriber.close();
    }

    private void expect(String content) throws IOException {
        assertThat(subscriber.receive()).isEqualTo("[\"message\", \"news\", \"" + content + "\"]");
    }

    /** Closes the connections that a node's shards have opened. */
    private void closeLinksOf(String name) {
        cluster.node(name).shardLinks().connectTo(Set.of());
        cluster.node(name).shardLinks().snapshot().join();
    }

    @Test
    void smallMessagesDoNotOvertakeLargeOnes() throws IOException {
        String large = "x".repeat(700_000);
        for (int i = 0; i < 5; i++) {
            publisher.run("MULTI");
            publisher.execute("PUBLISH", "news", large);
            publisher.run("PUBLISH news short");
            publisher.run("EXEC");
            expect(large);
            expect("short");
        }
    }

    @Test
    void deliversEveryMessageOfALongPipeline() throws IOException {
        String padding = "x".repeat(10_000);
        for (int i = 0; i < 3_000; i++) {
            publisher.send("PUBLISH", "news", i + padding);
        }
        for (int i = 0; i < 3_000; i++) {
            expect(i + padding);
        }
    }

    @Test
    void rejectsAChannelNameThatCannotBeSentToOtherNodes() throws IOException {
        assertThat(publisher.execute("PUBLISH", "c".repeat(1 << 20), "1")).isEqualTo("0");
        assertThat(publisher.execute("PUBLISH", "c".repeat((1 << 20) + 1), "2")).contains("limited to 1 MiB");
        publisher.run("PUBLISH news 3");
        expect("3");
    }

    @Test
    @OwnCluster
    void usesInboundConnectionsAndDisconnectsSubscribersAfterALoss() throws IOException {
        closeLinksOf("a");
        publisher.run("PUBLISH news inbound");
        expect("inbound");

        try (RespClient sentinel = subscriber.newConnection()) {
            sentinel.run("SUBSCRIBE +switch-master");
            cluster.node("a")
                    .shardLinks()
                    .send(cluster.node("b").self(), new PubSubMessage.Heartbeat(1, 1_000, 0, false));

            assertThat(subscriber.isClosed()).isTrue();
            assertThat(sentinel.run("PING")).contains("pong");
        }
    }
}

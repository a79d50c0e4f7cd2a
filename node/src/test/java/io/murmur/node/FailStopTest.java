package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.engine.EngineShard;
import io.murmur.model.Consistency;
import io.murmur.model.InvariantError;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.Requester;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a failed check stops an embedded node, and leaves the JVM running. */
class FailStopTest {

    private static final byte[] VALUE = {'v'};

    @TempDir
    Path folder;

    @Test
    void nodeNeitherAcknowledgesNorStoresWritesAfterFailedCheck() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
            client.send(Requests.put(1, "before", VALUE, Consistency.ONE));
            client.receive();
            ClientRequest.Put fromClient = Requests.put(2, "{after}client", VALUE, Consistency.ONE);
            ClientRequest.Put fromSameTask = Requests.put(3, "{after}task", VALUE, Consistency.ONE);
            EngineShard shard = cluster.node("a").engine().shardOf(fromClient.key());
            CompletableFuture<Void> isRunning = new CompletableFuture<>();
            CompletableFuture<Void> isSent = new CompletableFuture<>();
            shard.loop().execute(() -> {
                isRunning.complete(null);
                isSent.join();
                try {
                    Invariants.check(false, "planted");
                } catch (InvariantError swallowed) {
                    shard.coordinate(fromSameTask, System.nanoTime(), Requester.UNKNOWN, reply -> {});
                }
            });
            isRunning.join();
            client.send(fromClient);
            isSent.complete(null);

            assertThat(client.receive())
                    .as("a message before the connection closed")
                    .isNull();
            assertThatThrownBy(() -> cluster.stop("a")).hasRootCauseMessage("planted");

            cluster.start("a");
            cluster.awaitConnected();
            try (RawConnection reader = RawConnection.connectAsClient(cluster.port("a"))) {
                assertThat(Requests.get(reader, "before")).isEqualTo("v");
                assertThat(Requests.get(reader, "{after}client")).isNotEqualTo("v");
                assertThat(Requests.get(reader, "{after}task")).isNotEqualTo("v");
            }
        }
    }

    @Test
    void useOfStorageOnAnotherThreadStopsNode() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
            Node node = cluster.node("a");

            node.httpWorker().execute(() -> node.store().shard(0).read(Key.of("default", "key"), outcome -> {}));

            assertThat(client.receive())
                    .as("a message before the connection closed")
                    .isNull();
            assertThatThrownBy(() -> cluster.stop("a")).rootCause().hasMessageContaining("on another thread");
        }
    }
}

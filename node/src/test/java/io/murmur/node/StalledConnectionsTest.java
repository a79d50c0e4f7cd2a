package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.Await;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintShard;
import io.murmur.model.Consistency;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Handshake;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests stalled connections, and graceful shutdown with requests in flight. */
class StalledConnectionsTest {

    @TempDir
    private Path folder = Path.of(".");

    private static long directBytes(Node node) {
        ByteBufAllocatorMetricProvider allocator = (ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT;
        return allocator.metric().usedDirectMemory() + node.server().buffers().usedBytes();
    }

    @Test
    void clientThatNeverReadsUsesBoundedMemory() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RawConnection healthyClient = RawConnection.connectAsClient(cluster.port("a"));
                SocketChannel greedy = SocketChannel.open(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), cluster.port("a")))) {
            healthyClient.send(Requests.put(1, "large", new byte[256 << 10], Consistency.ONE));
            healthyClient.receive();
            greedy.write(ByteBuffer.wrap(RawConnection.frame(RawConnection.hello(null, "greedy"))));
            greedy.configureBlocking(false);
            byte[] get = RawConnection.frame(Requests.get(1, "large", Consistency.ONE));
            ByteBuffer gets = ByteBuffer.allocate(get.length * 100);
            while (gets.hasRemaining()) {
                gets.put(get);
            }
            long before = directBytes(cluster.node("a"));

            long peakBytes = 0;
            long lastProgress = System.nanoTime();
            boolean closed = false;
            while (!closed && System.nanoTime() - lastProgress < 1_000_000_000L) {
                gets.position(gets.hasRemaining() ? gets.position() : 0);
                try {
                    lastProgress = greedy.write(gets) > 0 ? System.nanoTime() : lastProgress;
                } catch (IOException e) {
                    closed = true;
                }
                peakBytes = Math.max(peakBytes, directBytes(cluster.node("a")) - before);
            }

            assertThat(peakBytes).as("bytes of buffers for one connection").isLessThan(96L << 20);
            assertThat(Requests.get(healthyClient, "nothing")).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void largeWritesToStalledPeerUseBoundedMemory() throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of("timeouts.write", "2s"), "a", "b");
                SilentPeer peer = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a");
            peer.awaitReachedBy(node);
            try (RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
                byte[] value = new byte[4 << 20];

                for (int i = 0; i < 60; i++) {
                    client.send(Requests.put(i, "key-" + i, value, Consistency.ALL));
                }

                List<String> outcomes = new ArrayList<>();
                for (int i = 0; i < 60; i++) {
                    outcomes.add(Requests.text(((ClientReply.One) Objects.requireNonNull(client.receive())).result()));
                }
                // Local overload is reported as storage-failed, because the peer may still have stored the value.
                assertThat(outcomes).isSubsetOf("timeout", "overloaded", "unavailable", "storage-failed");
                assertThat(node.peerTraffic().droppedMessages())
                        .as("messages over the 4 MiB link limit")
                        .isPositive();
            }
        }
    }

    @Test
    void shutdownCompletesInFlightRequests() throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of(), "a", "b");
                SilentPeer peer = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a", "timeouts.write", "5m", "timeouts.drain", "1m");
            peer.awaitReachedBy(node);
            try (RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
                client.send(Requests.putWithoutDeadline(1, "key"));
                Await.until("the request is in flight", () -> pending(node) == 1);
                CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> {
                    try {
                        node.close();
                    } catch (IOException e) {
                        throw new AssertionError(e);
                    }
                });

                Await.until("stopping", () -> !node.readiness().isReady());
                assertThat(Http.get(node, "/health/ready").statusCode()).isEqualTo(503);
                assertThat(client.receive()).isInstanceOf(Handshake.GoAway.class);
                assertThat(stopped).isNotDone();
                peer.rejectWrites();
                ClientReply.One reply = (ClientReply.One) Objects.requireNonNull(client.receive());
                assertThat(Requests.text(reply.result()))
                        .as("the peer has rejected the write")
                        .isEqualTo("storage-failed");
                assertThat(client.isClosedByPeer()).isTrue();
                stopped.get(20, TimeUnit.SECONDS);
            }
        }
    }

    @Test
    void shutdownStoresHintsForUnacknowledgedWrites() throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of("timeouts.write", "2s"), "a", "b");
                SilentPeer peer = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a");
            peer.awaitReachedBy(node);
            try (RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
                Await.until("the hints are open and empty", () -> hintsHeld(node) == 0);

                client.send(Requests.put(1, "key", new byte[] {1}, Consistency.ONE));
                ClientReply.One reply = (ClientReply.One) Objects.requireNonNull(client.receive());
                assertThat(Requests.text(reply.result())).isEqualTo("written at 1");
            }
            cluster.stop("a");

            Node restarted = cluster.start("a");
            Await.until("the hints are loaded", () -> hintsHeld(restarted) >= 0);
            assertThat(hintsHeld(restarted)).isEqualTo(1);
        }
    }

    /** Returns the number of stored hints, or a negative number while any shard is still loading its hints. */
    private static long hintsHeld(Node node) {
        return node.shards().stream()
                .mapToLong(shard -> shard.query(local -> {
                            HintShard hints = local.hints().hintStore();
                            return hints == null
                                    ? Integer.MIN_VALUE
                                    : hints.statistics().get(HintCounter.QUEUED);
                        })
                        .join())
                .sum();
    }

    private static int pending(Node node) {
        int pending = 0;
        for (EngineShard shard : node.shards()) {
            pending += shard.query(local -> local.quorum().pendingCalls()).join();
        }
        return pending;
    }

    @Test
    void oversizedBatchReadFailsPerKey() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                MurmurClient client = cluster.client();
                RawConnection raw = RawConnection.connectAsClient(cluster.port("a"))) {
            List<String> keys = new ArrayList<>();
            String megabyte = "x".repeat(1 << 20);
            for (int i = 0; i < 40; i++) {
                keys.add("key-" + i);
                TestCluster.strings(client).put("key-" + i, megabyte);
            }

            List<String> values = Requests.getAll(raw, keys);

            assertThat(values).hasSize(40).contains(megabyte, "overloaded");
            assertThat(values).isSubsetOf(megabyte, "overloaded");
        }
    }
}

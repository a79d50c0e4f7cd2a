package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.Scale;
import io.murmur.model.Consistency;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that malformed input closes the sender's connection and affects no other client (invariant 9). */
class FuzzTest {

    private static final int SENDERS = 4;
    private static final int MAX_FRAMES_PER_CONNECTION = 8;

    @TempDir
    private Path folder = Path.of(".");

    @Test
    @Tag("slow")
    void survivesFourThousandMalformedFrames() throws Exception {
        fuzzAndVerify(4_000);
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void survivesManyMalformedFrames() throws Exception {
        fuzzAndVerify(Scale.of(1_000_000));
    }

    private void fuzzAndVerify(int frames) throws Exception {
        Map<String, String> settings = Map.of("storage.memtable-bytes", "1MiB", "storage.row-cache-bytes", "1MiB");
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, settings, "a", "b");
                SilentPeer member = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a");
            assertThat(node.awaitReady(20, TimeUnit.SECONDS)).isTrue();
            member.awaitReachedBy(node);
            long heapBefore = usedHeap();
            long directBefore = usedDirectMemory();
            long connections = fuzz(cluster, frames);

            try (RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
                client.send(Requests.put(1, "sound", "still".getBytes(StandardCharsets.UTF_8), Consistency.ONE));
                client.receive();
                assertThat(Requests.get(client, "sound", Consistency.ONE)).isEqualTo("still");
            }
            Await.until("all connections are released", () -> node.server().connections() == 0);
            assertThat(node.server().malformed())
                    .as("malformed frames detected on %d connections", connections)
                    .isGreaterThan(connections / 2);
            assertThat(usedDirectMemory() - directBefore)
                    .as("bytes of buffers, pooled and shared by all connections")
                    .isLessThan(64L << 20);
            assertThat(usedHeap() - heapBefore).as("retained heap").isLessThan(64L << 20);
            assertThat(node.readiness().isReady()).isTrue();
        }
    }

    private static long usedDirectMemory() {
        return ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT)
                .metric()
                .usedDirectMemory();
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    /** Sends about {@code frames} frames from several threads, and returns the number of connections used. */
    private static long fuzz(TestCluster cluster, int frames) throws Exception {
        byte[] asMember = RawConnection.frame(RawConnection.hello(cluster.identity("b"), "b"));
        ExecutorService senders = Executors.newFixedThreadPool(SENDERS);
        try {
            List<CompletableFuture<Long>> sent = new ArrayList<>();
            for (int sender = 0; sender < SENDERS; sender++) {
                long seed = sender;
                sent.add(CompletableFuture.supplyAsync(
                        () -> send(cluster.port("a"), asMember, frames / SENDERS, seed), senders));
            }
            long connections = 0;
            for (CompletableFuture<Long> result : sent) {
                connections += result.get(30, TimeUnit.MINUTES);
            }
            return connections;
        } finally {
            senders.shutdown();
        }
    }

    private static long send(int port, byte[] asMember, int frames, long seed) {
        FrameFuzzer fuzzer = new FrameFuzzer(seed);
        SplittableRandom random = new SplittableRandom(~seed);
        byte[] asClient = RawConnection.frame(RawConnection.hello(null, "fuzz"));
        long connections = 0;
        for (int left = frames; left > 0; connections++) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            int handshake = random.nextInt(4);
            if (handshake > 0) {
                bytes.writeBytes(handshake == 1 ? asMember : asClient);
            }
            int count = Math.min(left, 1 + random.nextInt(MAX_FRAMES_PER_CONNECTION));
            for (int i = 1; i < count; i++) {
                bytes.writeBytes(fuzzer.next());
            }
            bytes.writeBytes(fuzzer.withBadChecksum());
            left -= count;
            sendUntilClosed(port, bytes.toByteArray());
        }
        return connections;
    }

    private static void sendUntilClosed(int port, byte[] bytes) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            // Close with a reset to avoid TIME_WAIT, so that the machine does not run out of ports.
            socket.setSoLinger(true, 0);
            socket.getOutputStream().write(bytes);
            // A frame may declare more bytes than follow. Send EOF so that the node does not wait for them.
            socket.shutdownOutput();
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException e) {
            // Expected: the node closed the connection.
        } catch (IOException e) {
            throw new AssertionError("the node did not close the connection", e);
        }
    }
}

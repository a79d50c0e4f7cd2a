package io.murmur.node;

import io.murmur.fixtures.Await;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.NodeProgress;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ProgressMessage;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A fake cluster member that completes the handshake and then neither reads nor replies. */
public final class SilentPeer implements AutoCloseable {

    private final String name;
    private final NodeId id;
    private final ServerSocket serverSocket;
    private final Queue<RawConnection> connections = new ConcurrentLinkedQueue<>();
    private volatile long generationOfNode;

    public SilentPeer(String name, NodeId id, int port) throws IOException {
        this.name = name;
        this.id = id;
        this.serverSocket = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        Thread accepting = new Thread(this::accept, "silent-peer");
        accepting.setDaemon(true);
        accepting.start();
    }

    private void accept() {
        try {
            while (true) {
                RawConnection connection = new RawConnection(serverSocket.accept());
                if (!(connection.receive() instanceof Handshake.Hello hello) || hello.node() == null) {
                    // Reject clients, so that they use a real node.
                    connection.send(new Handshake.Rejected("this test peer accepts no clients"));
                    connection.close();
                    continue;
                }
                generationOfNode = Objects.requireNonNull(hello.claim()).generation();
                connections.add(connection);
                connection.send(new Handshake.Welcome(ClusterVersion.SUPPORTED.newest(), "murmur", id, name, 0, null));
            }
        } catch (IOException e) {
            // The test has closed this peer.
        }
    }

    /** Waits until every shard of the other node is connected to this peer, and confirms its progress and clock. */
    public void awaitReachedBy(Node node) {
        Await.until("all shards reach " + name, () -> {
            node.engine()
                    .receive(
                            id,
                            new ProgressMessage(generationOfNode, new ProgressMessage.Answer(0, NodeProgress.NONE)));
            node.engine()
                    .receive(id, new ClockMessage.Reading(System.nanoTime(), System.currentTimeMillis(), 0, 0, true));
            return Http.get(node, "/health/cluster").statusCode() == 200;
        });
    }

    /** Starts replying: rejects all pending and future writes on the open connections with a storage failure. */
    public void rejectWrites() {
        for (RawConnection connection : connections) {
            Thread.ofPlatform().daemon().name("silent-peer").start(() -> rejectWrites(connection));
        }
    }

    private static void rejectWrites(RawConnection connection) {
        try {
            for (Message message = connection.receive(); message != null; message = connection.receive()) {
                if (message instanceof PeerRequest write) {
                    connection.send(new PeerReply.Refused(
                            write.id(), write.epoch(), new Failure.StorageFailed("test", Failure.Effect.NONE)));
                }
            }
        } catch (IOException e) {
            // The test has closed this peer.
        }
    }

    @Override
    public void close() throws IOException {
        serverSocket.close();
        for (RawConnection connection : connections) {
            connection.close();
        }
    }
}

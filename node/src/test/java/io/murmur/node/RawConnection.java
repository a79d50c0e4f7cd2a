package io.murmur.node;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.SystemClock;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** A blocking connection to a node's native port that can send arbitrary bytes, including protocol violations. */
public final class RawConnection implements AutoCloseable {

    private static final int READ_TIMEOUT_MILLIS = 20_000;

    private final MessageCodec codec = new PeerMessageCodec(new SystemClock());
    private final Socket socket;
    private final DataInputStream in;

    /** Small messages that arrived between the chunks of a large message. */
    private final Queue<Message> interleaved = new ArrayDeque<>();

    public RawConnection(int port) throws IOException {
        this(new Socket(InetAddress.getLoopbackAddress(), port));
    }

    public RawConnection(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(READ_TIMEOUT_MILLIS);
        this.in = new DataInputStream(socket.getInputStream());
    }

    /** Connects and completes the client handshake. */
    public static RawConnection connectAsClient(int port) throws IOException {
        RawConnection connection = new RawConnection(port);
        connection.send(hello(null, "test"));
        if (!(connection.receive() instanceof Handshake.Welcome)) {
            throw new AssertionError("the handshake failed");
        }
        return connection;
    }

    public static Handshake.Hello hello(@Nullable NodeId node, String name) {
        return new Handshake.Hello(ClusterVersion.SUPPORTED, "murmur", node, name);
    }

    /** Encodes a message as a frame. Deadlines use the system clock, which all nodes in a test share. */
    public static byte[] frame(Message message) {
        WireWriter out = new WireWriter();
        new PeerMessageCodec(new SystemClock()).write(message, out);
        byte[] frame = out.toByteArray();
        int length = frame.length - MessageCodec.HEADER_BYTES;
        if (length <= MessageCodec.MAX_UNCHUNKED_BYTES) {
            return frame;
        }
        // Send the large body as a single chunk.
        return ByteBuffer.allocate(frame.length + Integer.BYTES)
                .put(frame, 0, MessageCodec.HEADER_BYTES)
                .putInt(-length)
                .put(frame, MessageCodec.HEADER_BYTES, length)
                .array();
    }

    public void send(Message message) throws IOException {
        send(frame(message));
    }

    public void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /** Sends the arrays in one write, so that they arrive together. */
    public void send(byte[]... pieces) throws IOException {
        int length = 0;
        for (byte[] piece : pieces) {
            length += piece.length;
        }
        ByteBuffer all = ByteBuffer.allocate(length);
        for (byte[] piece : pieces) {
            all.put(piece);
        }
        send(all.array());
    }

    /** Returns the next message, or null if the node has closed the connection. */
    @Nullable
    public Message receive() throws IOException {
        try {
            Message next = interleaved.poll();
            return next == null ? receive(in.readInt()) : next;
        } catch (EOFException | SocketException e) {
            return null;
        }
    }

    private Message receive(int length) throws IOException {
        int checksum = in.readInt();
        byte[] body = new byte[length];
        if (length <= MessageCodec.MAX_UNCHUNKED_BYTES) {
            in.readFully(body);
        } else {
            for (int filled = 0; filled < length; ) {
                int part = in.readInt();
                if (part < 0) {
                    in.readFully(body, filled, -part);
                    filled -= part;
                } else {
                    interleaved.add(receive(part));
                }
            }
        }
        return codec.read(checksum, body, 0, length);
    }

    /** Returns whether the node closes the connection before the read timeout without sending more data. */
    public boolean isClosedByPeer() throws IOException {
        try {
            return in.read() < 0;
        } catch (SocketException e) {
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        }
    }

    /** Discards input until the node closes the connection. */
    public void awaitClosed() throws IOException {
        try {
            while (in.read() >= 0) {
                // Discard remaining data, such as TLS alerts.
            }
        } catch (SocketException e) {
            // A connection reset also counts as closed.
        }
    }

    /** Closes the output and leaves the input open. */
    public void halfClose() throws IOException {
        socket.shutdownOutput();
    }

    public Socket socket() {
        return socket;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}

package io.murmur.node;

import io.murmur.cluster.wire.PeerMessageCodec;
import io.murmur.model.NodeId;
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

/** A connection to a node's port that need not behave. */
public final class RawConnection implements AutoCloseable {

    private static final int PATIENCE_MILLIS = 20_000;

    private final MessageCodec codec = new PeerMessageCodec(new SystemClock());
    private final Socket socket;
    private final DataInputStream in;

    /** Short messages that came between the parts of a long one. */
    private final Queue<Message> cameBetween = new ArrayDeque<>();

    public RawConnection(int port) throws IOException {
        this(new Socket(InetAddress.getLoopbackAddress(), port));
    }

    public RawConnection(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(PATIENCE_MILLIS);
        this.in = new DataInputStream(socket.getInputStream());
    }

    /** As a client that was welcomed. */
    public static RawConnection greeted(int port) throws IOException {
        RawConnection connection = new RawConnection(port);
        connection.send(hello(null, "test"));
        if (!(connection.receive() instanceof Handshake.Welcome)) {
            throw new AssertionError("not welcome");
        }
        return connection;
    }

    static Handshake.Hello hello(@Nullable NodeId node, String name) {
        return new Handshake.Hello(MessageCodec.PROTOCOL, "murmur", node, name);
    }

    /** With this process's clock, as all nodes of a test have it. */
    public static byte[] frame(Message message) {
        WireWriter out = new WireWriter();
        new PeerMessageCodec(new SystemClock()).write(message, out);
        byte[] frame = out.toByteArray();
        int length = frame.length - MessageCodec.HEADER_BYTES;
        if (length <= MessageCodec.MAX_BODY_IN_ONE_BYTES) {
            return frame;
        }
        // In a single part.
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

    /** All at once, so that they arrive together. */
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

    /** The next message, or null when the other side has closed. */
    @Nullable
    public Message receive() throws IOException {
        try {
            Message next = cameBetween.poll();
            return next == null ? receive(in.readInt()) : next;
        } catch (EOFException | SocketException e) {
            return null;
        }
    }

    private Message receive(int length) throws IOException {
        int checksum = in.readInt();
        byte[] body = new byte[length];
        if (length <= MessageCodec.MAX_BODY_IN_ONE_BYTES) {
            in.readFully(body);
        } else {
            for (int filled = 0; filled < length; ) {
                int part = in.readInt();
                if (part < 0) {
                    in.readFully(body, filled, -part);
                    filled -= part;
                } else {
                    cameBetween.add(receive(part));
                }
            }
        }
        return codec.read(checksum, body, 0, length);
    }

    /** Whether the other side closes without a further byte, within the tests' patience. */
    public boolean isClosedByOtherSide() throws IOException {
        try {
            return in.read() < 0;
        } catch (SocketException e) {
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        }
    }

    /** Until the other side closes, whatever it says before. */
    public void awaitClosed() throws IOException {
        try {
            while (in.read() >= 0) {
                // Such as the alerts of TLS.
            }
        } catch (SocketException e) {
            // Closed with less ceremony.
        }
    }

    /** Says that nothing more will be sent, and goes on listening. */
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

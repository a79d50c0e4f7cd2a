package io.murmur.cli.shell;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A RESP server on loopback with stubbed replies, matched by command prefix. Other commands get
 * {@code -ERR unknown command}.
 */
final class FakeServer implements AutoCloseable {

    /** Stub value that closes the connection instead of replying. */
    static final String DISCONNECT = "";

    /** Stub value that closes the connection and stops listening. */
    static final String SHUT_DOWN = "dies";

    /** Stub value that never replies. */
    static final String NO_REPLY = "silence";

    private final ServerSocket listening;
    private final Thread accepting;
    private final Map<String, String> replies = new ConcurrentHashMap<>();
    private final Queue<String> received = new ConcurrentLinkedQueue<>();
    private final Map<Socket, Thread> connections = new ConcurrentHashMap<>();

    FakeServer() throws IOException {
        listening = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
        replies.put("HELLO", "%1\r\n+proto\r\n:3\r\n");
        replies.put("PING", "+PONG\r\n");
        accepting = Thread.ofVirtual().start(this::accept);
    }

    Address address() {
        return new Address("127.0.0.1", listening.getLocalPort());
    }

    /** Stubs the reply to commands that start with these words. The longest prefix wins. */
    FakeServer reply(String words, String bytes) {
        replies.put(words, bytes);
        return this;
    }

    /** Returns all received commands in order, with arguments joined by spaces. */
    List<String> received() {
        return List.copyOf(received);
    }

    /** Returns the received commands, excluding the handshake. */
    List<String> commands() {
        return received.stream()
                .filter(command -> !command.startsWith("HELLO") && !command.startsWith("MURMUR NODES"))
                .toList();
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = listening.accept();
                Thread serving = Thread.ofVirtual().unstarted(() -> serve(socket));
                connections.put(socket, serving);
                serving.start();
            }
        } catch (IOException e) {
            // The server socket was closed.
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            ServerReplyReader in = new ServerReplyReader(new BufferedInputStream(socket.getInputStream()));
            while (in.read() instanceof ServerReply.ArrayReply words) {
                String command = String.join(
                        " ",
                        words.items().stream()
                                .map(word -> ShellWords.text(((ServerReply.Bulk) word).bytes()))
                                .toList());
                received.add(command);
                String reply = replyTo(command);
                if (reply.equals(SHUT_DOWN)) {
                    stopListening();
                    return;
                }
                if (reply.equals(DISCONNECT)) {
                    return;
                }
                if (!reply.equals(NO_REPLY)) {
                    socket.getOutputStream().write(reply.getBytes(StandardCharsets.ISO_8859_1));
                }
            }
        } catch (IOException e) {
            // The connection was closed.
        }
    }

    private String replyTo(String command) {
        return replies.keySet().stream()
                .filter(words -> (command + " ").startsWith(words + " "))
                .max(Comparator.comparingInt(String::length))
                .map(replies::get)
                .orElse("-ERR unknown command\r\n");
    }

    /** Closes all connections but keeps listening. */
    void disconnectAll() {
        for (Map.Entry<Socket, Thread> connection : connections.entrySet()) {
            try {
                connection.getKey().close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            // The client sees the connection close only after the reading thread has left the socket.
            Uninterruptibles.joinUninterruptibly(connection.getValue());
        }
        connections.clear();
    }

    private void stopListening() throws IOException {
        listening.close();
        try {
            // The port may accept connections until the accepting thread exits.
            accepting.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() throws IOException {
        stopListening();
        disconnectAll();
    }
}

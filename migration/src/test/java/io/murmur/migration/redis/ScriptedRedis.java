package io.murmur.migration.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import redis.clients.jedis.HostAndPort;

/**
 * A server on the loopback address that answers commands from a script, and all others with OK. It starts as a
 * standalone master. Replies are raw RESP in ISO 8859-1. Thread-safe.
 */
public final class ScriptedRedis implements AutoCloseable {
    public static final String OK = "+OK\r\n";
    public static final String NIL = "$-1\r\n";

    /** At the end of a reply, closes the connection. */
    public static final String DISCONNECT = "<disconnect>";

    private final ServerSocket listener;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final List<Rule> rules = new ArrayList<>();
    private final List<String> received = new ArrayList<>();

    private record Rule(String prefix, UnaryOperator<String> reply) {}

    public ScriptedRedis() {
        try {
            listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        on("", OK);
        on("INFO", bulk("role:master"));
        on("REPLCONF ACK", "");
        Thread.ofPlatform().daemon().start(this::accept);
    }

    public static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    public static String array(String... replies) {
        return "*" + replies.length + "\r\n" + String.join("", replies);
    }

    /** Encodes each line as an array of its words, which is also the form of a command. */
    public static String words(String... lines) {
        return Stream.of(lines)
                .map(line -> array(
                        Stream.of(line.split(" ")).map(ScriptedRedis::bulk).toArray(String[]::new)))
                .collect(Collectors.joining());
    }

    public HostAndPort address() {
        return new HostAndPort(listener.getInetAddress().getHostAddress(), listener.getLocalPort());
    }

    /** Answers the commands that start with a prefix with these replies in turn, and then repeats the last one. */
    public void on(String prefix, String... replies) {
        Queue<String> remaining = new ArrayDeque<>(List.of(replies));
        on(prefix, command -> remaining.size() > 1 ? remaining.remove() : remaining.element());
    }

    /** Computes the replies to the commands that start with a prefix. Overrides earlier rules. */
    public synchronized void on(String prefix, UnaryOperator<String> reply) {
        rules.addFirst(new Rule(prefix, reply));
    }

    /** Returns the commands so far that start with a prefix. */
    public synchronized List<String> received(String prefix) {
        return received.stream().filter(command -> command.startsWith(prefix)).toList();
    }

    private synchronized String replyTo(String command) {
        received.add(command);
        return rules.stream()
                .filter(rule -> command.startsWith(rule.prefix()))
                .findFirst()
                .orElseThrow()
                .reply()
                .apply(command);
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = listener.accept();
                sockets.add(socket);
                Thread.ofPlatform().daemon().start(() -> serve(socket));
            }
        } catch (IOException e) {
            // The server is closed.
        }
    }

    private void serve(Socket socket) {
        try (RespClient peer = new RespClient(socket)) {
            String reply = "";
            while (!reply.endsWith(DISCONNECT) && !listener.isClosed()) {
                List<String> arguments = new ArrayList<>();
                for (int remaining = peer.receiveArrayHeader(); remaining > 0; remaining--) {
                    String quoted = peer.receive();
                    arguments.add(quoted.substring(1, quoted.length() - 1));
                }
                reply = replyTo(String.join(" ", arguments));
                peer.sendRaw(reply.replace(DISCONNECT, "").getBytes(ISO_8859_1));
            }
        } catch (IOException e) {
            // One side has closed the connection.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}

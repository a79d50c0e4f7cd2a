package io.murmur.testing.redis.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Relays connections to a Redis port, and can take one over when its client sends a transaction. */
final class TransactionInterceptor implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
    private final int serverPort;
    private final AtomicReference<@Nullable CompletableFuture<Held>> next = new AtomicReference<>();

    private volatile String awaited = "";

    /** A transaction whose client has lost its connection, and which the server has not received. */
    record Held(Socket server, byte[] request, CompletableFuture<String> replies) {
        /** Sends the transaction, and returns whether it has committed. */
        boolean deliver() throws IOException {
            server.getOutputStream().write(request);
            server.getOutputStream().write("QUIT\r\n".getBytes(ISO_8859_1));
            return !replies.join().contains("+QUEUED\r\n*-1\r\n");
        }
    }

    TransactionInterceptor(int serverPort) throws IOException {
        this.serverPort = serverPort;
        Thread.ofVirtual().start(() -> {
            try {
                while (true) {
                    Socket client = listener.accept();
                    Thread.ofVirtual().start(() -> relay(client));
                }
            } catch (IOException e) {
                // The interceptor is closed.
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Holds the next transaction with a command. It must fit in one packet. */
    CompletableFuture<Held> holdNext(String command) {
        awaited = "\r\n" + command + "\r\n";
        CompletableFuture<Held> held = new CompletableFuture<>();
        next.set(held);
        return held;
    }

    private void relay(Socket client) {
        try (client) {
            Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
            server.setTcpNoDelay(true);
            client.setTcpNoDelay(true);
            CompletableFuture<String> undelivered = new CompletableFuture<>();
            Thread.ofVirtual().start(() -> undelivered.complete(relayReplies(server, client)));
            byte[] buffer = new byte[1 << 16];
            for (int count; (count = client.getInputStream().read(buffer)) >= 0; ) {
                CompletableFuture<Held> held =
                        new String(buffer, 0, count, ISO_8859_1).contains(awaited) ? next.getAndSet(null) : null;
                if (held != null) {
                    held.complete(new Held(server, Arrays.copyOf(buffer, count), undelivered));
                    return;
                }
                server.getOutputStream().write(buffer, 0, count);
            }
            server.close();
        } catch (IOException e) {
            // The client has reset the connection.
        }
    }

    /** Returns the replies that arrive after the client's connection was closed. */
    private static String relayReplies(Socket server, Socket client) {
        StringBuilder undelivered = new StringBuilder();
        byte[] buffer = new byte[1 << 16];
        try (server) {
            for (int count; (count = server.getInputStream().read(buffer)) >= 0; ) {
                if (client.isClosed()) {
                    undelivered.append(new String(buffer, 0, count, ISO_8859_1));
                } else {
                    client.getOutputStream().write(buffer, 0, count);
                }
            }
        } catch (IOException e) {
            // Either side has closed its connection.
        }
        return undelivered.toString();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}

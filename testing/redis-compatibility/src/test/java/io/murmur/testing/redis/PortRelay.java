package io.murmur.testing.redis;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Forwards a free port to a local one, like a NAT gateway. The target sees connections from {@link #HOST}. */
final class PortRelay implements AutoCloseable {

    static final String HOST = "127.0.0.2";

    private final ServerSocket listener;
    private final int targetPort;

    PortRelay(int targetPort) throws IOException {
        this.listener = new ServerSocket(0, 0, InetAddress.getByName(HOST));
        this.targetPort = targetPort;
        Thread.ofPlatform().daemon().start(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    String address() {
        return listener.getInetAddress().getHostAddress() + ":" + port();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Thread.ofPlatform().daemon().start(() -> relay(client));
            }
        } catch (IOException e) {
            // The relay was closed.
        }
    }

    private void relay(Socket client) {
        try (client;
                Socket target = new Socket("127.0.0.1", targetPort, listener.getInetAddress(), 0)) {
            Thread.ofPlatform().daemon().start(() -> copy(client, target));
            copy(target, client);
        } catch (IOException e) {
            // The target is down, which the client sees as a closed connection.
        }
    }

    private static void copy(Socket from, Socket to) {
        try (to) {
            to.setTcpNoDelay(true);
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException e) {
            // One side has disconnected.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}

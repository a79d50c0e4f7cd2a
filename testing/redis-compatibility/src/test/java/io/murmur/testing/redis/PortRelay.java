package io.murmur.testing.redis;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Forwards a free port to a local one, like a NAT gateway. The target sees connections from {@link #HOST}. */
final class PortRelay implements AutoCloseable {

    static final String HOST = "127.0.0.2";

    private final ServerSocket listener;
    private final int[] targetPorts;

    /** Starts the relay. Connections use the target ports in turn, as behind a load balancer. */
    PortRelay(int... targetPorts) throws IOException {
        this.listener = new ServerSocket(0, 0, InetAddress.getByName(HOST));
        this.targetPorts = targetPorts.clone();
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
            for (int turn = 0; ; turn++) {
                Socket client = listener.accept();
                int targetPort = targetPorts[turn % targetPorts.length];
                Thread.ofPlatform().daemon().start(() -> relay(client, targetPort));
            }
        } catch (IOException e) {
            // The relay was closed.
        }
    }

    private void relay(Socket client, int targetPort) {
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

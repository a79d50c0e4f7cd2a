package io.murmur.testing.redis;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Forwards a free port to a local one, like a NAT gateway. The target sees connections from {@link #HOST}. */
public final class PortRelay implements AutoCloseable {

    static final String HOST = "127.0.0.2";

    private final ServerSocket listener;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private int targetPort;

    PortRelay(int targetPort) throws IOException {
        this(HOST, targetPort);
    }

    /** Creates a relay that listens on, and connects from, another loopback address than {@link #HOST}. */
    public PortRelay(String host, int targetPort) throws IOException {
        this.listener = new ServerSocket(0, 0, InetAddress.getByName(host));
        this.targetPort = targetPort;
        Thread.ofPlatform().daemon().start(this::accept);
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Closes all connections, and forwards new ones to another port. */
    public synchronized void redirect(int port) throws IOException {
        targetPort = port;
        for (Socket client : clients) {
            client.close();
        }
    }

    String address() {
        return listener.getInetAddress().getHostAddress() + ":" + port();
    }

    private void accept() {
        try {
            while (true) {
                startRelay(listener.accept());
            }
        } catch (IOException e) {
            // The relay was closed.
        }
    }

    private synchronized void startRelay(Socket client) {
        int port = targetPort;
        clients.add(client);
        Thread.ofPlatform().daemon().start(() -> relay(client, port));
    }

    private void relay(Socket client, int port) {
        try (client;
                Socket target = new Socket("127.0.0.1", port, listener.getInetAddress(), 0)) {
            Thread.ofPlatform().daemon().start(() -> copy(client, target));
            copy(target, client);
        } catch (IOException e) {
            // The target is down, which the client sees as a closed connection.
        } finally {
            clients.remove(client);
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

package io.murmur.migration.redis;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Objects;

/** Opens the blocking sockets of command-line tools. */
public final class Sockets {

    private Sockets() {}

    /**
     * Connects to the first address of a host that accepts the connection. Blocks.
     *
     * @param timeoutMillis the timeout for each address
     * @throws IOException the failure of the first address, if all have failed
     */
    public static Socket connect(String host, int port, int timeoutMillis) throws IOException {
        IOException failure = null;
        for (InetAddress address : InetAddress.getAllByName(host)) {
            Socket socket = new Socket();
            try {
                socket.connect(new InetSocketAddress(address, port), timeoutMillis);
                return socket;
            } catch (IOException e) {
                socket.close();
                failure = failure == null ? e : failure;
            }
        }
        throw Objects.requireNonNull(failure);
    }
}

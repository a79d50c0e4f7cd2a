package io.murmur.node.net;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Reserves loopback ports for nodes that must know their port before they start. Thread-safe. */
public final class FreePorts {

    private static final AtomicInteger NEXT_PORT =
            new AtomicInteger(12_000 + (int) (ProcessHandle.current().pid() % 8_000));

    /**
     * One UDP socket per allocated port. It stops other processes from allocating the port while its node is stopped.
     */
    private static final Queue<DatagramSocket> CLAIMS = new ConcurrentLinkedQueue<>();

    private FreePorts() {}

    /** Reserves a port below the ephemeral range, so that no outgoing connection can take it before the node binds. */
    public static int reserve() {
        while (true) {
            int port = NEXT_PORT.getAndIncrement();
            try {
                // Claim first: probing a port that another process has claimed could make its node fail to bind.
                CLAIMS.add(new DatagramSocket(port, InetAddress.getLoopbackAddress()));
                new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
                return port;
            } catch (IOException e) {
                // The port is in use. Try the next one.
            }
        }
    }
}

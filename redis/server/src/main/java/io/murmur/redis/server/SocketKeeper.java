package io.murmur.redis.server;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a helper process that shares the sockets of Redis clients, so that their connections are closed cleanly when the
 * node is killed or stalls.
 *
 * <p><b>Problem.</b> The kernel resets the connections of a process that exits with unread input. Lettuce retries
 * pending commands on another node after a clean close, but fails a command after a reset.
 *
 * <p><b>Solution.</b> A socket stays open while any process has a descriptor for it. Each descriptor is passed to
 * {@link SocketKeeperProcess} (SCM_RIGHTS, see unix(7)), which leaves it alone while the node is healthy. When the node
 * dies, the helper shuts down output and discards input until the client closes.
 *
 * <p>If the node neither sends heartbeats nor uses CPU time for 1.3 s, it is suspended. The helper then shuts down
 * output on the connections from other nodes, so that they route clients elsewhere. After 1.7 s it does the same for
 * existing and new client connections, until heartbeats resume. Clients thus fail over without waiting for two timeouts
 * of 2 s or more.
 *
 * <p><b>Cost.</b> The helper needs about 50 MB of memory, so it is started lazily. Open connections are passed to it
 * once per second, which misses short-lived ones. It does not help if both processes die together, as in a killed
 * container. Thread-safe; requires epoll.
 */
public final class SocketKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(SocketKeeper.class);

    private static final int CHECK_INTERVAL_SECONDS = 1;

    /** The interval between heartbeats to the helper process. */
    private static final int HEARTBEAT_MILLIS = 200;

    /** Number of periodic checks to skip before restarting a failed helper. */
    private static final int BACKOFF_CHECKS = 5;

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("socket-keeper", true));

    /** The open connections of Redis clients. */
    private final Set<Channel> clients = ConcurrentHashMap.newKeySet();

    /** Supplies the listening channels of the Redis ports. */
    private final Supplier<List<Channel>> listening;

    private final Supplier<Collection<Channel>> clusterConnections;
    private @Nullable Helper helper;
    private int checksToSkip;
    private volatile boolean isNodeStopping;

    /**
     * Starts the periodic checks and heartbeats.
     *
     * @param listening supplies the listening channels of the Redis ports, or an empty list until they are bound
     * @param clusterConnections supplies the open connections to the cluster port, which the helper also holds
     */
    public SocketKeeper(Supplier<List<Channel>> listening, Supplier<Collection<Channel>> clusterConnections) {
        this.listening = listening;
        this.clusterConnections = clusterConnections;
        thread.scheduleWithFixedDelay(this::check, CHECK_INTERVAL_SECONDS, CHECK_INTERVAL_SECONDS, TimeUnit.SECONDS);
        thread.scheduleWithFixedDelay(this::sendHeartbeat, HEARTBEAT_MILLIS, HEARTBEAT_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns whether a helper can outlive the node. It cannot if the node is PID 1 of a container. */
    public static boolean canOutliveNode() {
        return ProcessHandle.current().pid() != 1;
    }

    /** Registers a client connection. The helper holds its socket from the next check until the connection closes. */
    public void add(Channel client) {
        clients.add(client);
        client.closeFuture().addListener(closed -> clients.remove(client));
    }

    /**
     * Prepares for shutdown: makes the helper release the listening sockets, and stops supervising it, because Ctrl-C
     * terminates both processes.
     */
    public void onNodeStopping() {
        isNodeStopping = true;
        thread.execute(() -> {
            if (helper != null) {
                for (int number = 0; number < listening.get().size(); number++) {
                    helper.write(String.valueOf(number));
                }
            }
        });
    }

    /** Stops the helper process, which closes any remaining connections. */
    public void stop() {
        thread.execute(() -> {
            if (helper != null) {
                helper.close();
            }
        });
        thread.shutdown();
    }

    private void sendHeartbeat() {
        if (helper != null) {
            helper.write("");
        }
    }

    private void check() {
        if (isNodeStopping) {
            return;
        }
        if (helper != null && !helper.process.isAlive()) {
            LOG.warn(
                    "the socket keeper process exited with status {}; restarting it shortly",
                    helper.process.exitValue());
            helper.close();
            helper = null;
            checksToSkip = BACKOFF_CHECKS;
        }
        if (checksToSkip > 0) {
            checksToSkip--;
            return;
        }
        // The first clients can connect before the bind call has returned the listening channels.
        List<Channel> ports = listening.get();
        if (clients.isEmpty() || ports.isEmpty()) {
            return;
        }
        try {
            if (helper == null) {
                helper = new Helper(ports);
            }
            Helper to = helper;
            Stream.concat(clients.stream(), clusterConnections.get().stream())
                    .filter(channel -> !to.shared.contains(channel))
                    .forEach(channel -> channel.eventLoop().execute(() -> to.share(channel)));
        } catch (IOException | RuntimeException e) {
            // An uncaught exception would cancel the periodic check.
            LOG.warn("cannot start the socket keeper process, will retry: {}", e.getMessage());
            checksToSkip = BACKOFF_CHECKS;
        }
    }

    /** A running helper process, with the pipe and the Unix socket that connect to it. */
    private final class Helper {
        final Set<Channel> shared = ConcurrentHashMap.newKeySet();
        final Process process;
        private final Socket sockets;
        private final BufferedWriter stdin;
        private long lastNumber;

        /** Starts the helper process, and blocks until it is listening. */
        Helper(List<Channel> ports) throws IOException {
            Path folder = Files.createTempDirectory("murmur-sockets");
            Path path = folder.resolve("sockets");
            try {
                process = start(command(path, ports.size()));
                stdin = process.outputWriter();
                sockets = Socket.newSocketDomain();
                try {
                    if (process.inputReader().readLine() == null) {
                        throw new IOException("it exited immediately; run '"
                                + String.join(" ", command(path, ports.size())) + "' to see why");
                    }
                    sockets.connect(new DomainSocketAddress(path.toFile()));
                    for (Channel port : ports) {
                        sockets.sendFd(((EpollServerSocketChannel) port).fd().intValue());
                    }
                    lastNumber = ports.size() - 1L;
                } catch (IOException e) {
                    // The helper exits when its standard input is closed.
                    close();
                    throw e;
                }
            } finally {
                Files.deleteIfExists(path);
                Files.delete(folder);
            }
        }

        private static List<String> command(Path path, int ports) {
            return List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx16m",
                    "-Xss256k",
                    "-XX:+UseSerialGC",
                    "-Xint",
                    "-Dio.netty.allocator.type=unpooled",
                    "-cp",
                    System.getProperty("java.class.path"),
                    SocketKeeperProcess.class.getName(),
                    path.toString(),
                    String.valueOf(ports));
        }

        private static Process start(List<String> command) throws IOException {
            ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
            // The node's JVM options must not apply to the helper.
            builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
            return builder.start();
        }

        /**
         * Passes a socket to the helper. Runs on the connection's event loop, so that the descriptor cannot be closed
         * and reused meanwhile.
         */
        void share(Channel channel) {
            if (!(channel instanceof EpollSocketChannel socket) || !socket.isOpen() || shared.contains(socket)) {
                return;
            }
            try {
                long number = send(socket);
                if (number > 0) {
                    shared.add(channel);
                    channel.closeFuture().addListener(closed -> release(channel, number));
                }
            } catch (IOException e) {
                LOG.debug("cannot pass a socket to the socket keeper process", e);
            }
        }

        /**
         * Sends a descriptor and returns its sequence number, which both processes count. Returns 0 if the Unix
         * socket's buffer is full.
         */
        private synchronized long send(EpollSocketChannel channel) throws IOException {
            return sockets.sendFd(channel.fd().intValue()) > 0 ? ++lastNumber : 0;
        }

        private void release(Channel channel, long number) {
            shared.remove(channel);
            try {
                thread.execute(() -> write(String.valueOf(number)));
            } catch (RejectedExecutionException e) {
                LOG.trace("socket not released: the socket keeper is shutting down", e);
            }
        }

        private void write(String line) {
            try {
                stdin.write(line + "\n");
                stdin.flush();
            } catch (IOException e) {
                LOG.debug("the socket keeper process has exited", e);
            }
        }

        void close() {
            try {
                stdin.close();
                sockets.close();
            } catch (IOException e) {
                LOG.debug("the socket keeper process has exited", e);
            }
        }
    }
}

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
 * Second process that holds the sockets of Redis clients as well, so that their connections are closed, and not reset, when the node is killed, and soon closed when it
 * stands still.
 *
 * <p><b>The problem.</b> The kernel resets the connections of a process that ends with requests unread. Lettuce sends all that is unanswered to
 * another node when its connection is closed, and fails a command when it is reset.
 *
 * <p><b>The idea.</b> A socket lives until the last process that holds it has let go. {@link SocketKeeperProcess} is handed each one (SCM_RIGHTS, see unix(7)),
 * and does nothing with it while the node lives. Then it closes the sending side, and reads what still comes until the client has closed the other.
 *
 * <p>When it hears nothing of the node for a second, the node is frozen, or collects garbage for long. It closes the sending side of the other nodes' connections then, so
 * that these lead clients elsewhere, and after 1.5 s that of clients, be they new, until it hears of the node. So clients turn to other nodes at once, and do not wait as long
 * as they wait for an answer: 2 s and more, twice.
 *
 * <p><b>The trade-off.</b> Some 50 MB of memory. So the process begins with the first connection that has stood for a second, and shorter ones are not handed
 * over. It is of no use where both end at once, as in a container that is killed. From any thread; needs epoll.
 */
public final class SocketKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(SocketKeeper.class);

    private static final int LOOK_SECONDS = 1;

    /** So often the process hears that the node is awake. */
    private static final int WORD_MILLIS = 200;

    /** Its number. */
    private static final String LISTENING = "0";

    /** What has failed is tried again after so many looks. */
    private static final int LOOKS_AFTER_FAILURE = 5;

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("socket-keeper", true));

    /** All that are open. */
    private final Set<Channel> clients = ConcurrentHashMap.newKeySet();

    /** The port of Redis clients. */
    private final Supplier<@Nullable Channel> listening;

    private final Supplier<Collection<Channel>> others;
    private @Nullable Link link;
    private int looksToWait;
    private volatile boolean isNodeStopping;

    /**
     * @param listening the port of Redis clients; null while it is being opened
     * @param others the open connections to the node's other port, whose sockets are held as well
     */
    public SocketKeeper(Supplier<@Nullable Channel> listening, Supplier<Collection<Channel>> others) {
        this.listening = listening;
        this.others = others;
        thread.scheduleWithFixedDelay(this::look, LOOK_SECONDS, LOOK_SECONDS, TimeUnit.SECONDS);
        thread.scheduleWithFixedDelay(this::sayAwake, WORD_MILLIS, WORD_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns whether a process of its own can outlive the node's: not where that is the first one of a container. */
    public static boolean isOfUse() {
        return ProcessHandle.current().pid() != 1;
    }

    /** Has the socket of a Redis client's connection held from about now on, until the connection is closed. */
    public void add(Channel client) {
        clients.add(client);
        client.closeFuture().addListener(closed -> clients.remove(client));
    }

    /** From now on no process is started, nor missed: Ctrl-C ends it together with the node. It lets go of the port, which is to be closed. */
    public void nodeStops() {
        isNodeStopping = true;
        thread.execute(() -> {
            if (link != null) {
                link.write(LISTENING);
            }
        });
    }

    /** Ends the process. What is still open is closed by it. */
    public void stop() {
        thread.execute(() -> {
            if (link != null) {
                link.close();
            }
        });
        thread.shutdown();
    }

    private void sayAwake() {
        if (link != null) {
            link.write("");
        }
    }

    private void look() {
        if (isNodeStopping) {
            return;
        }
        if (link != null && !link.process.isAlive()) {
            LOG.warn("the process that holds clients' sockets has ended with {}", link.process.exitValue());
            link.close();
            link = null;
            looksToWait = LOOKS_AFTER_FAILURE;
        }
        if (looksToWait > 0) {
            looksToWait--;
            return;
        }
        // The first clients may come before whoever opens the port hears that it is open.
        Channel port = listening.get();
        if (clients.isEmpty() || port == null) {
            return;
        }
        try {
            if (link == null) {
                link = new Link(((EpollServerSocketChannel) port).fd().intValue());
            }
            Link to = link;
            Stream.concat(clients.stream(), others.get().stream())
                    .filter(channel -> !to.handed.contains(channel))
                    .forEach(channel -> channel.eventLoop().execute(() -> to.hand(channel)));
        } catch (IOException | RuntimeException e) {
            // Whatever it is: the next look is to come.
            LOG.warn("no process holds clients' sockets: {}", e.getMessage());
            looksToWait = LOOKS_AFTER_FAILURE;
        }
    }

    /** The process, and the ways to it. */
    private final class Link {
        final Set<Channel> handed = ConcurrentHashMap.newKeySet();
        final Process process;
        private final Socket sockets;
        private final BufferedWriter released;
        private long lastNumber;

        /** Starts it. Blocks until it listens. */
        Link(int port) throws IOException {
            Path folder = Files.createTempDirectory("murmur-sockets");
            Path path = folder.resolve("sockets");
            try {
                process = start(path);
                released = process.outputWriter();
                sockets = Socket.newSocketDomain();
                try {
                    if (process.inputReader().readLine() == null) {
                        throw new IOException(
                                "it has ended at once; '" + String.join(" ", command(path)) + "' says why");
                    }
                    sockets.connect(new DomainSocketAddress(path.toFile()));
                    sockets.sendFd(port);
                } catch (IOException e) {
                    // Its input ends, and so does the process.
                    close();
                    throw e;
                }
            } finally {
                Files.deleteIfExists(path);
                Files.delete(folder);
            }
        }

        private static List<String> command(Path path) {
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
                    path.toString());
        }

        private static Process start(Path path) throws IOException {
            ProcessBuilder builder = new ProcessBuilder(command(path)).redirectError(ProcessBuilder.Redirect.DISCARD);
            // They are meant for the node.
            builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
            return builder.start();
        }

        /** On the connection's loop, so that it is not closed meanwhile, and its number that of another. */
        void hand(Channel channel) {
            if (!(channel instanceof EpollSocketChannel socket) || !socket.isOpen() || handed.contains(socket)) {
                return;
            }
            try {
                long number = send(socket);
                if (number > 0) {
                    handed.add(channel);
                    channel.closeFuture().addListener(closed -> letGo(channel, number));
                }
            } catch (IOException e) {
                LOG.debug("a socket was not handed over", e);
            }
        }

        /** Returns the number by which the other process knows the socket: it counts as well. 0 when the way to it is full. */
        private synchronized long send(EpollSocketChannel channel) throws IOException {
            return sockets.sendFd(channel.fd().intValue()) > 0 ? ++lastNumber : 0;
        }

        private void letGo(Channel channel, long number) {
            handed.remove(channel);
            try {
                thread.execute(() -> write(String.valueOf(number)));
            } catch (RejectedExecutionException e) {
                LOG.trace("the node stops, and the process with it", e);
            }
        }

        private void write(String line) {
            try {
                released.write(line + "\n");
                released.flush();
            } catch (IOException e) {
                LOG.debug("the process that holds clients' sockets has ended", e);
            }
        }

        void close() {
            try {
                released.close();
                sockets.close();
            } catch (IOException e) {
                LOG.debug("the process that holds clients' sockets has ended", e);
            }
        }
    }
}

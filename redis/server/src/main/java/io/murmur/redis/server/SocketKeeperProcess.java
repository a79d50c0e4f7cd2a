package io.murmur.redis.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.transport.Transport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.DomainSocketReadMode;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.channels.NotYetConnectedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The helper process of {@link SocketKeeper}. It receives socket descriptors over a Unix socket and numbers them in
 * order, the listening sockets first. On standard input, a line with a number releases that socket, an empty line is a
 * heartbeat, and end of file means that the node has exited.
 */
final class SocketKeeperProcess {

    /** How long to wait for clients to close their connections before this process exits. */
    private static final int CLOSE_TIMEOUT_SECONDS = 10;

    private static final int CHECK_INTERVAL_MILLIS = 100;

    /** Number of checks (1.3 s) after which other nodes are disconnected. A pause of a second stays below it. */
    private static final int PEER_DISCONNECT_CHECKS = 13;

    /**
     * Number of checks (1.7 s) after which clients are disconnected. By then other nodes no longer route clients here,
     * and client timeouts of 2 s or more have not fired yet.
     */
    private static final int CLIENT_DISCONNECT_CHECKS = 17;

    /** Limits the connections accepted for a stalled node to fewer descriptors than the node reserves for storage. */
    private static final int MAX_NEW_CONNECTIONS = 48;

    /** The size of a client address as written by Netty's native code. */
    private static final int ADDRESS_BYTES = 26;

    private final EventLoopGroup loop = Transport.loops(1, "sockets");
    private final int listeningCount;
    private final Map<Long, FileDescriptor> held = new HashMap<>();

    /** The numbers of sockets that the node released before their descriptors arrived. */
    private final Set<Long> releasedEarly = new HashSet<>();

    private final StallCounter stall = new StallCounter(SocketKeeperProcess::nodeCpuTime);
    private final AtomicInteger newConnections = new AtomicInteger();
    private long nextNumber;
    private @Nullable Channel node;

    private SocketKeeperProcess(int listeningCount) {
        this.listeningCount = listeningCount;
    }

    /** Runs the helper. The arguments are the path of the Unix socket to create, and the number of Redis ports. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        // Unconfigured Logback would write to standard output, which the node reads.
        InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
        new SocketKeeperProcess(Integer.parseInt(arguments[1])).run(new DomainSocketAddress(arguments[0]));
    }

    private void run(DomainSocketAddress address) throws IOException, InterruptedException {
        new ServerBootstrap()
                .group(loop)
                .channel(EpollServerDomainSocketChannel.class)
                .childOption(EpollChannelOption.DOMAIN_SOCKET_READ_MODE, DomainSocketReadMode.FILE_DESCRIPTORS)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        opened(channel);
                    }
                })
                .bind(address)
                .sync();
        loop.scheduleWithFixedDelay(
                this::checkHeartbeat, CHECK_INTERVAL_MILLIS, CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        System.out.println("listens");
        BufferedReader closed = new BufferedReader(new InputStreamReader(System.in, US_ASCII));
        for (String line = closed.readLine(); line != null; line = closed.readLine()) {
            onLine(line);
        }
        rejectNewConnections(Integer.MAX_VALUE);
        for (int number = 0; number < listeningCount; number++) {
            release(number);
        }
        Channel ended = node();
        if (ended != null) {
            // Wait until all descriptors that the node sent have arrived.
            ended.closeFuture().sync();
        }
        closeAll();
    }

    private synchronized void opened(Channel channel) {
        node = channel;
        channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object socket) throws IOException {
                hold((FileDescriptor) socket);
            }
        });
    }

    private synchronized @Nullable Channel node() {
        return node;
    }

    private synchronized void hold(FileDescriptor socket) throws IOException {
        long number = nextNumber++;
        if (releasedEarly.remove(number)) {
            socket.close();
        } else {
            held.put(number, socket);
        }
    }

    private synchronized void onLine(String line) throws IOException {
        stall.onHeartbeat();
        if (!line.isEmpty()) {
            release(Long.parseLong(line));
        }
    }

    private synchronized void release(long number) throws IOException {
        FileDescriptor socket = held.remove(number);
        if (socket == null) {
            releasedEarly.add(number);
        } else {
            socket.close();
        }
    }

    /**
     * Disconnects peers and clients if the node has stalled. Their input stays unread: when the node resumes, it checks
     * for disconnects before running commands.
     */
    private synchronized void checkHeartbeat() {
        List<Socket> listening = listening();
        int stalledChecks = listening.isEmpty() ? 0 : stall.check();
        if (stalledChecks < PEER_DISCONNECT_CHECKS) {
            return;
        }
        if (stalledChecks == PEER_DISCONNECT_CHECKS || stalledChecks == CLIENT_DISCONNECT_CHECKS) {
            List<Integer> redisPorts = listening.stream()
                    .map(port -> port.localAddress().getPort())
                    .toList();
            held.forEach((number, socket) -> {
                boolean isRedisClient = redisPorts.contains(
                        new Socket(socket.intValue()).localAddress().getPort());
                if (number >= listeningCount && isRedisClient == (stalledChecks == CLIENT_DISCONNECT_CHECKS)) {
                    shutdownOutput(socket);
                }
            });
        }
        if (stalledChecks < CLIENT_DISCONNECT_CHECKS) {
            return;
        }
        // Also disconnect clients that reconnect.
        rejectNewConnections(MAX_NEW_CONNECTIONS);
    }

    /** Returns the node's CPU time, or zero if it is unknown. */
    private static Duration nodeCpuTime() {
        return ProcessHandle.current()
                .parent()
                .flatMap(parent -> parent.info().totalCpuDuration())
                .orElse(Duration.ZERO);
    }

    /** Returns the listening sockets that this process holds. */
    private synchronized List<Socket> listening() {
        List<Socket> ports = new ArrayList<>();
        for (long number = 0; number < listeningCount; number++) {
            FileDescriptor port = held.get(number);
            if (port != null) {
                ports.add(new Socket(port.intValue()));
            }
        }
        return ports;
    }

    private synchronized void rejectNewConnections(int maxOpen) {
        listening().forEach(port -> rejectNewConnections(port, maxOpen));
    }

    private void rejectNewConnections(Socket port, int maxOpen) {
        try {
            byte[] address = new byte[ADDRESS_BYTES];
            while (newConnections.get() < maxOpen) {
                int socket = port.accept(address);
                if (socket < 0) {
                    return;
                }
                newConnections.incrementAndGet();
                Channel client = closeGracefully(socket);
                client.closeFuture().addListener(closed -> newConnections.decrementAndGet());
                loop.schedule(() -> client.close(), 1, TimeUnit.SECONDS);
            }
        } catch (IOException | RuntimeException e) {
            System.err.println("cannot accept and close a new connection: " + e);
        }
    }

    private static void shutdownOutput(FileDescriptor socket) {
        try {
            new Socket(socket.intValue()).shutdown(false, true);
        } catch (IOException | NotYetConnectedException e) {
            System.err.println("the peer has already disconnected: " + e);
        }
    }

    private Channel closeGracefully(int socket) {
        EpollSocketChannel client = new EpollSocketChannel(socket);
        client.pipeline().addLast(new DiscardHandler());
        loop.register(client).addListener(registered -> client.shutdownOutput());
        return client;
    }

    /** Closes all sockets gracefully. Waits without the lock, which the event loop that drains input also needs. */
    private void closeAll() throws InterruptedException {
        List<FileDescriptor> sockets;
        synchronized (this) {
            sockets = List.copyOf(held.values());
        }
        // Creating channels is slow. A client should see the close before other nodes report this node as failed.
        sockets.forEach(SocketKeeperProcess::shutdownOutput);
        List<Channel> clients = sockets.stream()
                .map(socket -> closeGracefully(socket.intValue()))
                .toList();
        long untilNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_TIMEOUT_SECONDS);
        for (Channel client : clients) {
            client.closeFuture().await(untilNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    /** Discards a client's remaining input, because closing a socket with unread data sends a TCP reset. */
    private static final class DiscardHandler extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            ReferenceCountUtil.release(bytes);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }
}

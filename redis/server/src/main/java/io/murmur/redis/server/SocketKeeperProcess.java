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
 * Process that {@link SocketKeeper} starts. Sockets come by way of a Unix socket, and are numbered as they come, from 0; the first is the one that listens. A line of its standard
 * input has the number of one that the node has closed, or nothing, which tells that the node is awake. The input's end is the node's end.
 */
final class SocketKeeperProcess {

    /** Whoever has not closed its side by then is cut off. */
    private static final int LAST_SECONDS = 10;

    private static final int LOOK_MILLIS = 100;

    /** After so many looks without a line the node stands still, and the other nodes are told: 1 s. */
    private static final int LOOKS_OF_NODES = 10;

    /**
     * After so many looks without a line clients are sent away: 1.5 s. The other nodes no longer lead them here by then. Clients that give up by themselves do so after 2 s and
     * more.
     */
    private static final int LOOKS_OF_CLIENTS = 15;

    /** Limits the connections accepted for a stalled node to fewer descriptors than the node reserves for storage. */
    private static final int MAX_NEWCOMERS = 48;

    private static final Long LISTENING = 0L;

    /** Of a client's address, as Netty's native code writes it. */
    private static final int ADDRESS_BYTES = 26;

    private final EventLoopGroup loop = Transport.loops(1, "sockets");
    private final Map<Long, FileDescriptor> held = new HashMap<>();

    /** Numbers of those that the node had closed before they came here. */
    private final Set<Long> early = new HashSet<>();

    /** Looks since the node's last line. They are counted, and not timed, since this process may have stood still itself. */
    private int silentLooks;

    private final AtomicInteger newcomers = new AtomicInteger();
    private long nextNumber;
    private @Nullable Channel node;

    private SocketKeeperProcess() {}

    /** @param arguments the path of the Unix socket to make */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        // Not by Logback, which writes to the standard output unless it is configured; the node reads that.
        InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
        new SocketKeeperProcess().run(new DomainSocketAddress(arguments[0]));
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
        loop.scheduleWithFixedDelay(this::look, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
        System.out.println("listens");
        BufferedReader closed = new BufferedReader(new InputStreamReader(System.in, US_ASCII));
        for (String line = closed.readLine(); line != null; line = closed.readLine()) {
            heard(line);
        }
        sendNewcomersAway(Integer.MAX_VALUE);
        letGo(LISTENING);
        Channel ended = node();
        if (ended != null) {
            // What the node had sent before it ended has come by then.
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
        if (early.remove(number)) {
            socket.close();
        } else {
            held.put(number, socket);
        }
    }

    private synchronized void heard(String line) throws IOException {
        silentLooks = 0;
        if (!line.isEmpty()) {
            letGo(Long.parseLong(line));
        }
    }

    private synchronized void letGo(long number) throws IOException {
        FileDescriptor socket = held.remove(number);
        if (socket == null) {
            early.add(number);
        } else {
            socket.close();
        }
    }

    /** Sends clients away from a node that stands still. What they had sent stays unread: the node looks whether they have left when it is awake. */
    private synchronized void look() {
        FileDescriptor listening = held.get(LISTENING);
        if (listening == null || ++silentLooks < LOOKS_OF_NODES) {
            return;
        }
        Socket port = new Socket(listening.intValue());
        if (silentLooks == LOOKS_OF_NODES || silentLooks == LOOKS_OF_CLIENTS) {
            held.forEach((number, socket) -> {
                boolean isClients = new Socket(socket.intValue()).localAddress().getPort()
                        == port.localAddress().getPort();
                if (!LISTENING.equals(number) && isClients == (silentLooks == LOOKS_OF_CLIENTS)) {
                    closeSendingSide(socket);
                }
            });
        }
        if (silentLooks < LOOKS_OF_CLIENTS) {
            return;
        }
        // Those that come back are sent on as well.
        sendNewcomersAway(MAX_NEWCOMERS);
    }

    private synchronized void sendNewcomersAway(int maxOpen) {
        FileDescriptor listening = held.get(LISTENING);
        if (listening == null) {
            return;
        }
        try {
            Socket port = new Socket(listening.intValue());
            byte[] address = new byte[ADDRESS_BYTES];
            while (newcomers.get() < maxOpen) {
                int socket = port.accept(address);
                if (socket < 0) {
                    return;
                }
                newcomers.incrementAndGet();
                Channel client = sayFarewell(socket);
                client.closeFuture().addListener(closed -> newcomers.decrementAndGet());
                loop.schedule(() -> client.close(), 1, TimeUnit.SECONDS);
            }
        } catch (IOException | RuntimeException e) {
            System.err.println("a client was not sent on: " + e);
        }
    }

    private static void closeSendingSide(FileDescriptor socket) {
        try {
            new Socket(socket.intValue()).shutdown(false, true);
        } catch (IOException | NotYetConnectedException e) {
            System.err.println("the other side has gone by itself: " + e);
        }
    }

    private Channel sayFarewell(int socket) {
        EpollSocketChannel client = new EpollSocketChannel(socket);
        client.pipeline().addLast(new Farewell());
        loop.register(client).addListener(registered -> client.shutdownOutput());
        return client;
    }

    /** Holds no lock while it waits: the loop that reads what clients still send takes it as well. */
    private void closeAll() throws InterruptedException {
        List<FileDescriptor> sockets;
        synchronized (this) {
            sockets = List.copyOf(held.values());
        }
        List<Channel> clients = new ArrayList<>();
        for (FileDescriptor socket : sockets) {
            clients.add(sayFarewell(socket.intValue()));
        }
        long untilNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(LAST_SECONDS);
        for (Channel client : clients) {
            client.closeFuture().await(untilNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    /** Reads what a client still sends: a socket with unread bytes would be reset. */
    private static final class Farewell extends ChannelInboundHandlerAdapter {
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

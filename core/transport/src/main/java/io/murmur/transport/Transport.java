package io.murmur.transport;

import io.murmur.model.Units;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.SocketTimeoutException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/** Selects Netty's transport (epoll if available, otherwise NIO), and detects dead peers at the TCP level. */
public final class Transport {

    private static final boolean EPOLL = Epoll.isAvailable();

    /**
     * The default dead-peer timeout. It tolerates five consecutive losses of a segment at TCP's minimum retransmission
     * timeout.
     */
    public static final int DEAD_PEER_SECONDS = 5;

    private static final int PROBES = 5;

    /**
     * The number of unacknowledged retransmissions or probes after which a peer counts as unresponsive. One or two
     * consecutive losses are common on lossy links, and a paused reader need not acknowledge every zero-window probe.
     */
    private static final int UNRESPONSIVE_RETRIES = 2;

    /** The Linux TCP state in which both sides are open. */
    private static final int TCP_ESTABLISHED = 1;

    /** The Linux TCP state in which only the remote side has closed. */
    private static final int TCP_CLOSE_WAIT = 8;

    private Transport() {}

    /** Creates an event loop group of daemon threads with the given name. */
    public static EventLoopGroup loops(int threads, String name) {
        return loops(threads, new DefaultThreadFactory(name, true));
    }

    /**
     * Creates an event loop group. Applications may use Netty 4.1, which lacks {@code MultiThreadIoEventLoopGroup}. In
     * Netty 4.2, the deprecated groups are subclasses of it.
     */
    @SuppressWarnings("deprecation")
    public static EventLoopGroup loops(int threads, ThreadFactory factory) {
        // A conditional expression would make the bytecode verifier load the common superclass.
        if (EPOLL) {
            return new EpollEventLoopGroup(threads, factory);
        }
        return new NioEventLoopGroup(threads, factory);
    }

    public static Class<? extends Channel> channel() {
        return EPOLL ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /**
     * Returns the type of socket channel for a loop that was created elsewhere. Blocks, because trying to register a
     * channel is the only test that works in both Netty 4.1 and 4.2.
     *
     * @throws IllegalArgumentException if the loop uses neither NIO nor epoll
     */
    public static Class<? extends Channel> channel(EventLoop loop) {
        if (accepts(loop, new NioSocketChannel())) {
            return NioSocketChannel.class;
        }
        if (EPOLL && accepts(loop, new EpollSocketChannel())) {
            return EpollSocketChannel.class;
        }
        throw new IllegalArgumentException("the event loop group must use Netty's NIO or epoll transport");
    }

    private static boolean accepts(EventLoop loop, Channel probe) {
        boolean isAccepted = loop.register(probe).awaitUninterruptibly().isSuccess();
        if (isAccepted) {
            probe.close();
        } else if (probe.isOpen()) {
            probe.unsafe().closeForcibly();
        }
        return isAccepted;
    }

    public static Class<? extends ServerChannel> serverChannel() {
        return EPOLL ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    /**
     * Closes the channel if the remote host stops acknowledging: after about {@value #DEAD_PEER_SECONDS} s with
     * unacknowledged data, or twice that when idle. TCP alone would take about 15 minutes to detect a host that lost
     * power or its address, which would delay reconnecting. Without epoll, only the system's keepalive applies.
     *
     * <p>A paused or busy process is not affected, because its kernel still acknowledges probes.
     * {@code TCP_USER_TIMEOUT} is not used because it would close such connections too.
     */
    public static void enableDeadPeerDetection(Channel channel) {
        enableDeadPeerDetection(channel, DEAD_PEER_SECONDS);
    }

    /**
     * Enables dead-peer detection with a custom timeout, for clients that lose state when they reconnect.
     *
     * @param seconds the time without acknowledgements after which the channel is closed, at least 5
     */
    public static void enableDeadPeerDetection(Channel channel, int seconds) {
        channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
        if (channel instanceof EpollSocketChannel epoll) {
            epoll.config()
                    .setTcpKeepIdle(seconds)
                    .setTcpKeepIntvl(seconds / PROBES)
                    .setTcpKeepCnt(PROBES);
            ScheduledFuture<?> periodicCheck = epoll.eventLoop()
                    .scheduleWithFixedDelay(() -> closeIfUnresponsive(epoll, seconds), 1, 1, TimeUnit.SECONDS);
            epoll.closeFuture().addListener(closed -> periodicCheck.cancel(false));
        }
    }

    private static void closeIfUnresponsive(EpollSocketChannel channel, int seconds) {
        if (isUnresponsive(channel) && channel.tcpInfo().lastAckRecv() >= seconds * 1_000L) {
            channel.pipeline()
                    .fireExceptionCaught(new SocketTimeoutException(
                            "the remote host has sent no TCP acknowledgement for " + Units.seconds(seconds)));
            channel.close();
        }
    }

    /**
     * Returns whether repeated retransmissions are unacknowledged, which means that the remote host is down or
     * partitioned. Detection takes about 600 ms or three round trips, whichever is longer. TCP then backs off, so a new
     * connection recovers sooner than this one. Returns false for a paused process, and without epoll.
     */
    static boolean isUnresponsive(Channel channel) {
        if (!(channel instanceof EpollSocketChannel epoll) || !epoll.isActive()) {
            return false;
        }
        EpollTcpInfo info = epoll.tcpInfo();
        return Math.max(info.retransmits(), info.probes()) >= UNRESPONSIVE_RETRIES;
    }

    /**
     * Returns how long ago the kernel last sent data on a connection, in nanoseconds. This shows the progress of a slow
     * reader long before its socket becomes writable. Returns {@link Long#MAX_VALUE} without epoll. Call it on the
     * channel's event loop.
     */
    public static long nanosSinceDataSent(Channel channel) {
        return channel instanceof EpollSocketChannel epoll && epoll.isActive()
                ? TimeUnit.MILLISECONDS.toNanos(epoll.tcpInfo().lastDataSent())
                : Long.MAX_VALUE;
    }

    /**
     * Returns whether the connection is broken, or the remote side has closed it and sent nothing since
     * {@code sinceNanos} ({@link System#nanoTime}). Unread input may remain. Returns false without epoll.
     * Thread-safe.
     */
    public static boolean hasPeerClosed(Channel channel, long sinceNanos) {
        if (!(channel instanceof EpollSocketChannel epoll) || !epoll.isActive()) {
            return false;
        }
        EpollTcpInfo info;
        try {
            info = epoll.tcpInfo();
        } catch (ChannelException e) {
            // The channel's event loop has just closed it.
            return true;
        }
        return switch (info.state()) {
            case TCP_ESTABLISHED -> false;
            case TCP_CLOSE_WAIT -> TimeUnit.MILLISECONDS.toNanos(info.lastDataRecv()) >= System.nanoTime() - sinceNanos;
            default -> true;
        };
    }
}

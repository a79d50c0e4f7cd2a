package io.murmur.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.SocketTimeoutException;
import java.util.concurrent.TimeUnit;

/** Netty's transport: epoll where the platform has it, else NIO. */
public final class Transport {

    private static final boolean EPOLL = Epoll.isAvailable();

    /** Five losses of one segment in a row, at TCP's least timeout, go by without breaking the connection. */
    public static final int SILENCE_SECONDS = 5;

    private static final int PROBES = 5;

    /**
     * The same bytes have been sent three times by then: one or two losses in a row are common where packets are lost at all. Of a reader that
     * pauses, TCP asks ever more seldom whether it has room again, and need not be answered each time.
     */
    private static final int TRIES_OF_SILENCE = 2;

    /** A connection's state that both sides have open, as Linux numbers them. */
    private static final int TCP_ESTABLISHED = 1;

    /** The other side has closed it, and we have not. */
    private static final int TCP_CLOSE_WAIT = 8;

    private Transport() {}

    /** Event loops, as daemon threads of this name. */
    public static EventLoopGroup loops(int threads, String name) {
        return new MultiThreadIoEventLoopGroup(
                threads,
                new DefaultThreadFactory(name, true),
                EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    public static Class<? extends Channel> channel() {
        return EPOLL ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    public static Class<? extends ServerChannel> serverChannel() {
        return EPOLL ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    /**
     * Has a connection break whose other side is silent on the level of TCP: within some {@value #SILENCE_SECONDS} s when there is something to
     * be sent, and twice that when there is not. A machine without power, or a network address that has gone, says no goodbye; TCP itself would
     * go on for a quarter of an hour, and a new connection would not be tried. Where epoll is missing, the system's own keepalive has to do.
     *
     * <p>A process that is paused, or does not read for a while because it has enough to do, is not silent in this sense. Therefore not
     * {@code TCP_USER_TIMEOUT}: it breaks such a connection as well, though each probe is answered.
     */
    public static void breakWhenSilent(Channel channel) {
        breakWhenSilent(channel, SILENCE_SECONDS);
    }

    /**
     * The same with more patience, for whoever does not connect again without a loss.
     *
     * @param seconds of silence after which the connection breaks, at least 5
     */
    public static void breakWhenSilent(Channel channel, int seconds) {
        channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
        if (channel instanceof EpollSocketChannel epoll) {
            epoll.config()
                    .setTcpKeepIdle(seconds)
                    .setTcpKeepIntvl(seconds / PROBES)
                    .setTcpKeepCnt(PROBES);
            ScheduledFuture<?> looking = epoll.eventLoop()
                    .scheduleWithFixedDelay(() -> breakIfSilent(epoll, seconds), 1, 1, TimeUnit.SECONDS);
            epoll.closeFuture().addListener(closed -> looking.cancel(false));
        }
    }

    private static void breakIfSilent(EpollSocketChannel channel, int seconds) {
        if (isSilent(channel) && channel.tcpInfo().lastAckRecv() >= seconds * 1_000L) {
            channel.pipeline()
                    .fireExceptionCaught(new SocketTimeoutException(
                            "the other side's machine has confirmed nothing for " + seconds + " s"));
            channel.close();
        }
    }

    /**
     * Returns whether the other side has not confirmed what was sent to it again and again: it is cut off, or its machine is down. That shows
     * after some 600 ms, or three times the round trip where that is longer. TCP then tries ever more seldom, so that a new connection is
     * there sooner than this one goes on. A process that is merely paused is not silent in this sense. False where epoll is missing.
     */
    static boolean isSilent(Channel channel) {
        if (!(channel instanceof EpollSocketChannel epoll) || !epoll.isActive()) {
            return false;
        }
        EpollTcpInfo info = epoll.tcpInfo();
        return Math.max(info.retransmits(), info.probes()) >= TRIES_OF_SILENCE;
    }

    /**
     * Returns whether the other side has closed the connection and has sent nothing since this time of {@link System#nanoTime}, though what it
     * had sent may still be unread. True as well when nothing can be sent to it any more. False where epoll is missing.
     */
    public static boolean hasLeft(Channel channel, long sinceNanos) {
        if (!(channel instanceof EpollSocketChannel epoll) || !epoll.isActive()) {
            return false;
        }
        EpollTcpInfo info = epoll.tcpInfo();
        return switch (info.state()) {
            case TCP_ESTABLISHED -> false;
            case TCP_CLOSE_WAIT -> TimeUnit.MILLISECONDS.toNanos(info.lastDataRecv()) >= System.nanoTime() - sinceNanos;
            default -> true;
        };
    }
}

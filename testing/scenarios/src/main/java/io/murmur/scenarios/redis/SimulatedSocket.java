package io.murmur.scenarios.redis;

import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.World;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.random.RandomGenerator;

/**
 * A TCP connection, which is a Netty channel for the node. Each direction delivers its packets in order, after a random
 * delay. The node reads each packet at once, unless it applies backpressure. A node that crashes falls silent.
 */
final class SimulatedSocket extends AbstractChannel {

    private static final ChannelMetadata METADATA = new ChannelMetadata(false);
    private static final SocketAddress ADDRESS = new InetSocketAddress(InetAddress.getLoopbackAddress(), 6379);

    /** The client's end of the connection. */
    interface Client {
        void onData(String data);

        void onClosed();
    }

    private final World world;
    private final RandomGenerator random;
    private final Client client;
    private final SocketAddress clientAddress;
    private final ChannelConfig config =
            new DefaultChannelConfig(this).setAllocator(new UnpooledByteBufAllocator(false, true));
    private final Direction toNode = new Direction();
    private final Direction toClient = new Direction();
    private final Queue<String> unread = new ArrayDeque<>();
    private long lastDataNanos;
    private boolean hasClientClosed;
    private boolean hasReceivedFin;
    private boolean isInputShutDown;
    private boolean isOpen = true;

    private final class Direction {
        private long lastArrivalNanos;

        void send(Runnable onArrival) {
            NetworkConditions network = world.conditions();
            long delayNanos = 1_000 * random.nextLong(network.minDelayMicros(), network.maxDelayMicros() + 1);
            lastArrivalNanos = Math.max(lastArrivalNanos, world.nowNanos() + delayNanos);
            world.after(Duration.ofNanos(lastArrivalNanos - world.nowNanos()), onArrival);
        }
    }

    SimulatedSocket(World world, Client client) {
        super(null);
        this.world = world;
        this.random = world.newRandom();
        this.client = client;
        // A read may wait for the writes of other connections from its host.
        this.clientAddress = new InetSocketAddress("10.0.0." + random.nextInt(1, 4), 1);
    }

    /** Sends a packet to the node. */
    void sendFromClient(String packet) {
        toNode.send(() -> {
            unread.add(packet);
            lastDataNanos = world.nowNanos();
            doBeginRead();
        });
    }

    /** Closes the client's end. The node sees the end of its input, and a reset after its next write. */
    void closeFromClient() {
        hasClientClosed = true;
        toNode.send(() -> {
            hasReceivedFin = true;
            doBeginRead();
        });
    }

    /** Returns whether the client's end is closed, and no data has arrived for the given time. */
    boolean hasPeerClosed(long quietNanos) {
        return isOpen && hasReceivedFin && world.nowNanos() - lastDataNanos >= quietNanos;
    }

    @Override
    protected void doBeginRead() {
        if (isRegistered() && (!unread.isEmpty() || (hasReceivedFin && !isInputShutDown))) {
            eventLoop().execute(this::readPackets);
        }
    }

    private void readPackets() {
        // Like epoll, reads all input after the client has closed its end, even under backpressure.
        while (isOpen && (config.isAutoRead() || hasReceivedFin) && !unread.isEmpty()) {
            pipeline()
                    .fireChannelRead(alloc().buffer().writeBytes(unread.remove().getBytes(StandardCharsets.US_ASCII)));
        }
        pipeline().fireChannelReadComplete();
        if (isOpen && hasReceivedFin && !isInputShutDown) {
            isInputShutDown = true;
            pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffer) {
        while (buffer.current() instanceof ByteBuf bytes) {
            String data = bytes.toString(StandardCharsets.US_ASCII);
            toClient.send(() -> {
                if (hasClientClosed) {
                    toNode.send(this::close);
                } else {
                    client.onData(data);
                }
            });
            buffer.remove();
        }
    }

    @Override
    protected void doClose() {
        isOpen = false;
        toClient.send(client::onClosed);
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doBind(SocketAddress address) {
        throw new UnsupportedOperationException("the socket is already connected");
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                throw new UnsupportedOperationException("the socket is already connected");
            }
        };
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return loop instanceof SimulatedEventLoop;
    }

    @Override
    protected SocketAddress localAddress0() {
        return ADDRESS;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return clientAddress;
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return isOpen;
    }

    @Override
    public boolean isActive() {
        return isOpen;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}

package io.murmur.benchmarks;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.transport.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Node with the messages and syncs of a quorum and nothing else: it parses no command, looks up no key and keeps no value. So it shows what sockets, threads and disk cost by
 * themselves.
 *
 * <p>A node with peers answers the SET and GET of {@code redis-benchmark}, which it tells apart by one letter and counts by their lengths. The calls of one turn of its loop go to
 * the peers in one message, as zeros. A read is answered when one peer has answered, and a write when two of all nodes have synced it. A node without peers is such a peer.
 */
final class BareNode implements AutoCloseable {

    private static final byte READ = 0;
    private static final byte WRITE = 1;
    private static final int GET_BYTES = "*2\r\n$3\r\nGET\r\n$16\r\nkey:000000000000\r\n".length();
    private static final int FIRST_LETTER_AT = "*2\r\n$3\r\n".length();
    private static final byte[] OK = "+OK\r\n".getBytes(US_ASCII);

    /** The benchmark begins with two {@code CONFIG GET}. */
    private static final byte[] NO_CONFIG = "-ERR none\r\n".repeat(2).getBytes(US_ASCII);

    private final EventLoopGroup loop = Transport.loops(1, "bare");
    private final BareLog log;
    private final byte[] value;
    private final List<Peer> peers = new ArrayList<>();
    private final Channel listener;
    private @Nullable Batch open;

    /**
     * @param peerPorts of the two peers on this machine; none for a node that is one
     * @param valueBytes of the benchmark's values
     */
    BareNode(Path logFile, int valueBytes, List<Integer> peerPorts) throws IOException {
        this.log = new BareLog(logFile, loop);
        this.value = ("$" + valueBytes + "\r\n" + "x".repeat(valueBytes) + "\r\n").getBytes(US_ASCII);
        peerPorts.forEach(port -> peers.add(new Peer(port)));
        this.listener = listen(
                peers.isEmpty()
                        ? () -> List.of(
                                new LengthFieldBasedFrameDecoder(Integer.MAX_VALUE, 0, Integer.BYTES, 0, Integer.BYTES),
                                new FromCoordinator())
                        : () -> List.of(new FromClient()));
    }

    /**
     * Prints its port, and serves until the standard input ends.
     *
     * @param arguments as the constructor has them
     */
    public static void main(String[] arguments) throws IOException {
        System.setProperty("io.netty.leakDetection.level", "disabled");
        List<Integer> peerPorts =
                Arrays.stream(arguments).skip(2).map(Integer::valueOf).toList();
        try (BareNode node = new BareNode(Path.of(arguments[0]), Integer.parseInt(arguments[1]), peerPorts)) {
            System.out.println(node.port());
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }

    private Channel listen(Supplier<List<ChannelHandler>> handlers) {
        return new ServerBootstrap()
                .group(loop)
                .channel(Transport.serverChannel())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        handlers.get().forEach(channel.pipeline()::addLast);
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
    }

    int port() {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    private static void send(Channel channel, byte[] bytes, int times) {
        ByteBuf out = channel.alloc().ioBuffer(times * bytes.length);
        for (int i = 0; i < times; i++) {
            out.writeBytes(bytes);
        }
        channel.writeAndFlush(out, channel.voidPromise());
    }

    /** Calls of one turn. All count as writes when one is. */
    private final class Batch {
        private final List<Runnable> answers = new ArrayList<>();
        private int bytes;
        private boolean hasWrites;
        private int missing;

        void send() {
            open = null;
            missing = hasWrites ? 2 : 1;
            if (hasWrites) {
                peers.forEach(peer -> peer.ask(this));
                log.append(bytes, this::acknowledge);
            } else {
                peers.getFirst().ask(this);
            }
        }

        void acknowledge() {
            if (--missing == 0) {
                answers.forEach(Runnable::run);
            }
        }
    }

    /** Handler of a client, which sends one command only. */
    private final class FromClient extends SimpleChannelInboundHandler<ByteBuf> {
        private byte firstLetter;
        private int partBytes;

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf in) {
            if (firstLetter == 0) {
                firstLetter = in.getByte(in.readerIndex() + FIRST_LETTER_AT);
            }
            if (firstLetter == 'C') {
                send(context.channel(), NO_CONFIG, 1);
                return;
            }
            boolean isWrite = firstLetter == 'S';
            int callBytes = GET_BYTES + (isWrite ? value.length : 0);
            int calls = (partBytes + in.readableBytes()) / callBytes;
            partBytes = (partBytes + in.readableBytes()) % callBytes;
            if (calls == 0) {
                return;
            }
            if (open == null) {
                open = new Batch();
                loop.execute(open::send);
            }
            open.answers.add(() -> send(context.channel(), isWrite ? OK : value, calls));
            open.bytes += calls * callBytes;
            open.hasWrites |= isWrite;
        }

        /** The benchmark leaves without a goodbye. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }

    /** Connection to a peer, which answers each batch with one byte: its kind. */
    private final class Peer extends SimpleChannelInboundHandler<ByteBuf> {
        private final Queue<Batch> reads = new ArrayDeque<>();
        private final Queue<Batch> writes = new ArrayDeque<>();
        private final Channel channel;

        Peer(int port) {
            this.channel = new Bootstrap()
                    .group(loop)
                    .channel(Transport.channel())
                    .handler(this)
                    .connect(InetAddress.getLoopbackAddress(), port)
                    .syncUninterruptibly()
                    .channel();
        }

        void ask(Batch batch) {
            (batch.hasWrites ? writes : reads).add(batch);
            ByteBuf out = channel.alloc().ioBuffer(Integer.BYTES + 1 + batch.bytes);
            out.writeInt(1 + batch.bytes)
                    .writeByte(batch.hasWrites ? WRITE : READ)
                    .writeZero(batch.bytes);
            channel.writeAndFlush(out, channel.voidPromise());
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf in) {
            while (in.isReadable()) {
                (in.readByte() == WRITE ? writes : reads).remove().acknowledge();
            }
        }
    }

    /** A peer's side of that connection. */
    private final class FromCoordinator extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf batch) {
            byte kind = batch.readByte();
            Runnable answer = () -> send(context.channel(), new byte[] {kind}, 1);
            if (kind == WRITE) {
                log.append(batch.readableBytes(), answer);
            } else {
                answer.run();
            }
        }
    }

    @Override
    public void close() throws IOException {
        log.close();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}

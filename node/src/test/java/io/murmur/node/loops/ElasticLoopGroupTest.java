package io.murmur.node.loops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Await;
import io.murmur.transport.SharedLoop;
import io.murmur.transport.Transport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ElasticLoopGroupTest {
    private final ElasticLoopGroup group = new ElasticLoopGroup(4, 1, 2, Executors.defaultThreadFactory());
    private final EventLoop first = group.next();
    private final EventLoop second = group.next();
    private final List<Mover> movers = new ArrayList<>();

    @AfterEach
    void shutDown() {
        group.shutdownGracefully().syncUninterruptibly();
        movers.forEach(Mover::close);
    }

    private Mover keepMoving(EventLoopGroup threads) {
        Mover mover = new Mover(threads);
        movers.add(mover);
        mover.start(group);
        return mover;
    }

    private static <T> T call(EventLoop loop, Callable<T> task) {
        return loop.submit(task).syncUninterruptibly().getNow();
    }

    @Test
    void idleTaskRunsOnItsLoopAfterAllThatTheLoopsHandEachOther() {
        AtomicBoolean hasArrived = new AtomicBoolean();
        CompletableFuture<List<Boolean>> seen = new CompletableFuture<>();

        first.execute(() -> {
            SharedLoop.whenIdle(first).execute(() -> seen.complete(List.of(hasArrived.get(), first.inEventLoop())));
            second.execute(() -> first.execute(() -> second.execute(() -> hasArrived.set(true))));
        });

        assertThat(seen.join()).containsExactly(true, true);
    }

    @Test
    void loopsShareAThreadButNotTheirIdentity() {
        assertThat(call(first, Thread::currentThread)).isSameAs(call(second, Thread::currentThread));
        assertThat(call(first, () -> List.of(first.inEventLoop(), second.inEventLoop())))
                .containsExactly(true, false);
        assertThat(first.inEventLoop()).isFalse();
    }

    @Test
    void loopThatAlwaysHasTasksLetsTheOthersOfItsThreadRun() {
        AtomicBoolean isDone = new AtomicBoolean();
        repeatUntil(first, isDone);

        assertThat(call(second, () -> isDone.getAndSet(true))).isFalse();
    }

    private static void repeatUntil(EventLoop loop, AtomicBoolean isDone) {
        loop.execute(() -> {
            if (!isDone.get()) {
                repeatUntil(loop, isDone);
            }
        });
    }

    @Test
    void runsTasksInOrderWhileItMoves() {
        Mover mover = keepMoving(Transport.loops(3, "carrier"));
        List<Integer> order = new ArrayList<>();
        Set<Thread> threads = new HashSet<>();
        int sent = 0;

        while (mover.moves() < 400) {
            for (int i = 0; i < 100; i++) {
                int number = sent++;
                second.execute(() -> first.execute(() -> {
                    order.add(number);
                    threads.add(Thread.currentThread());
                }));
            }
            call(second, () -> 0);
        }

        assertThat(call(first, () -> List.copyOf(order)))
                .isEqualTo(IntStream.range(0, sent).boxed().toList());
        assertThat(threads).hasSizeGreaterThan(1);
    }

    @Test
    void runsTimersInItsOwnContextAndNotEarly() throws Exception {
        keepMoving(Transport.loops(3, "carrier"));
        long start = System.nanoTime();

        Future<Boolean> late = first.schedule(() -> first.inEventLoop(), 1, TimeUnit.HOURS);
        Future<Boolean> soon = first.schedule(() -> first.inEventLoop(), 30, TimeUnit.MILLISECONDS);

        assertThat(soon.get()).isTrue();
        assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(30));
        assertThat(late).isNotDone();
    }

    @Test
    void earlierTimerOvertakesThePendingOne() throws Exception {
        first.schedule(() -> {}, 1, TimeUnit.HOURS);
        call(first, () -> 0);

        assertThat(first.schedule(() -> "ran", 1, TimeUnit.MILLISECONDS).get()).isEqualTo("ran");
    }

    /** The server stops reading while it cannot write, so the moves meet every interest in events. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void socketKeepsEveryByteWhileItMoves(boolean isNio) throws Exception {
        Mover mover = keepMoving(
                isNio ? new MultiThreadIoEventLoopGroup(3, NioIoHandler.newFactory()) : Transport.loops(3, "carrier"));
        Channel server = listen(isNio ? NioServerSocketChannel.class : Transport.serverChannel());
        byte[] bytes = new byte[16 << 20];
        new Random(1).nextBytes(bytes);

        try (Socket socket = connect(server)) {
            FutureTask<Integer> writer = new FutureTask<>(() -> {
                socket.getOutputStream().write(bytes);
                return bytes.length;
            });
            Thread.ofPlatform().start(writer);
            int moves = mover.moves();
            Await.until("the blocked socket has moved", () -> mover.moves() > moves + 200);

            assertThat(socket.getInputStream().readNBytes(bytes.length)).isEqualTo(bytes);
            assertThat(writer.get()).isEqualTo(bytes.length);
        }
    }

    @Test
    void shutdownClosesSocketsAndRejectsTasks() throws Exception {
        Channel server = listen(Transport.serverChannel());
        try (Socket socket = connect(server)) {
            socket.getOutputStream().write(7);
            assertThat(socket.getInputStream().read()).isEqualTo(7);

            group.shutdownGracefully().sync();

            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
        assertThat(server.isOpen()).isFalse();
        assertThatThrownBy(() -> first.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void shutdownOnTheLoopClosesItsSocketsImmediately() {
        Channel server = listen(Transport.serverChannel());

        boolean isOpen = call(server.eventLoop(), () -> {
            group.shutdownGracefully();
            return server.isOpen();
        });

        assertThat(isOpen).isFalse();
    }

    /** Needs a free core. */
    @Test
    @Tag("slow")
    void addsAThreadUnderLoadAndGivesItBack() {
        CompletableFuture<Void> load = new CompletableFuture<>();
        first.execute(() -> spinUntil(load));

        Await.until("a thread is added", () -> group.activeThreads() == 2);
        Await.until(
                "the loops are apart",
                () -> !call(first, Thread::currentThread).equals(call(second, Thread::currentThread)));
        load.complete(null);

        Await.until(
                "the loops are together again",
                () -> call(first, Thread::currentThread).equals(call(second, Thread::currentThread)));
        assertThat(group.activeThreads()).isEqualTo(1);
    }

    private void spinUntil(Future<?> end) {
        if (!end.isDone()) {
            first.schedule(() -> spinUntil(end), 0, TimeUnit.NANOSECONDS);
        }
    }

    private Channel listen(Class<? extends ServerChannel> type) {
        return new ServerBootstrap()
                .group(group)
                .channel(type)
                .childHandler(new Echo())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
    }

    private static Socket connect(Channel server) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), ((InetSocketAddress) server.localAddress()).getPort());
    }

    @ChannelHandler.Sharable
    private static final class Echo extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            context.writeAndFlush(bytes);
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            context.channel().config().setAutoRead(context.channel().isWritable());
        }
    }
}

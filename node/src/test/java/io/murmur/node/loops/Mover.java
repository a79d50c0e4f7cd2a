package io.murmur.node.loops;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Keeps moving event loops between the threads of another group, until they shut down. */
final class Mover implements AutoCloseable {
    private final EventLoopGroup threads;
    private final AtomicInteger moves = new AtomicInteger();

    Mover(EventLoopGroup threads) {
        this.threads = threads;
    }

    /** Returns once each loop has moved for the first time. */
    void start(EventLoopGroup loops) {
        loops.forEach(loop -> {
            move((EventLoop) loop);
            loop.schedule(() -> {}, 0, TimeUnit.MILLISECONDS).syncUninterruptibly();
            loop.scheduleWithFixedDelay(() -> move((EventLoop) loop), 1, 1, TimeUnit.MILLISECONDS);
        });
    }

    private void move(EventLoop loop) {
        ((MovableLoop) loop).moveTo((IoEventLoop) threads.next());
        moves.incrementAndGet();
    }

    int moves() {
        return moves.get();
    }

    /** Stops the threads. Shut the loops down first. */
    @Override
    public void close() {
        threads.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }
}

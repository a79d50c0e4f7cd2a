package io.murmur.node;

import io.murmur.fixtures.Await;
import io.murmur.model.Clock;
import io.murmur.simulation.contract.TimersContract;
import io.murmur.spi.Timers;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Transport;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;

/** Runs the timer contract, which the simulated timers also pass, against a Netty event loop. */
class NodeTimersContractTest extends TimersContract {

    private final EventLoopGroup group = Transport.loops(1, "timers");
    private final EventLoop loop = group.next();

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Override
    protected Timers timers() {
        return new NettyLoop(loop);
    }

    @Override
    protected Clock clock() {
        return new SystemClock();
    }

    @Override
    protected void runOnEventLoop(Runnable task) {
        loop.execute(task);
    }

    @Override
    protected boolean isOnEventLoop() {
        return loop.inEventLoop();
    }

    @Override
    protected void await(BooleanSupplier condition) {
        Await.until("the contract's condition", condition);
    }
}

package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.simulation.contract.TimersContract;
import io.murmur.spi.Timers;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

class SimulatedTimersTest extends TimersContract {

    private final NodeHarness harness = new NodeHarness(1);

    /** The thread that advances simulated time, which runs all tasks. */
    private @Nullable Thread owner;

    @Override
    protected Timers timers() {
        return harness.environment(NodeHarness.A).timers();
    }

    @Override
    protected Clock clock() {
        return harness.environment(NodeHarness.A).clock();
    }

    @Override
    protected void runOnEventLoop(Runnable task) {
        harness.environment(NodeHarness.A).shard().execute(task);
    }

    @Override
    protected boolean isOnEventLoop() {
        return Thread.currentThread().equals(owner);
    }

    @Override
    protected void await(BooleanSupplier condition) {
        owner = Thread.currentThread();
        harness.await(condition);
    }
}

package io.murmur.scenarios;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.Workers;
import io.murmur.spi.Loop;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * A client of the page store that waits for its reply. Its workers are the node's event loop, after a delay.
 *
 * @param delay how long a slow function keeps its keys locked
 */
record SimulatedCaller(Loop loop, Duration delay, BooleanSupplier isWaiting) implements AtomicExecutor.Caller {
    @Override
    public boolean isClientWaiting() {
        return isWaiting.getAsBoolean();
    }

    @Override
    public Workers workers() {
        return task -> loop.run(() -> loop.timers().after(delay, task));
    }
}

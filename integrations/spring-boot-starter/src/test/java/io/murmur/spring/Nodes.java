package io.murmur.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.node.net.FreePorts;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Tools for tests that start and stop nodes. */
final class Nodes {

    private Nodes() {}

    /** Returns a reserved port below the ephemeral range, so that no connection takes it while its node is down. */
    static String freePort() {
        return Integer.toString(FreePorts.reserve());
    }

    /** Waits until a condition holds, and fails the test after 20 s. */
    static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - end)
                    .as("nanoseconds past the deadline")
                    .isNegative();
            LockSupport.parkNanos(5_000_000);
        }
    }
}

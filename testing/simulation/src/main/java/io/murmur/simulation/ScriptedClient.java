package io.murmur.simulation;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * A client that sends the requests of a script one at a time, and records their results.
 *
 * <p>If retries are enabled, about half of the clients resend a request to a random node when it has not succeeded
 * after a short delay. A retried write must still take effect only once. A request that times out has an unknown
 * outcome.
 */
abstract class ScriptedClient<C, R> {

    static final int MAX_ATTEMPTS = 5;

    final World world;
    final String name;
    final Supplier<List<NodeId>> coordinators;
    final RandomGenerator random;
    final boolean isRetrying;
    private final ClientScript<C, R> script;
    private long lastTimestamp;
    private boolean isDone;

    /**
     * Creates a client that runs {@code script}.
     *
     * @param coordinators supplies the nodes currently available for retries
     */
    ScriptedClient(
            World world,
            String name,
            ClientScript<C, R> script,
            Supplier<List<NodeId>> coordinators,
            boolean allowsRetries) {
        this.world = world;
        this.name = name;
        this.script = script;
        this.coordinators = coordinators;
        this.random = world.newRandom();
        this.isRetrying = random.nextBoolean() && allowsRetries;
    }

    /** Sends a request. Must lead to one call of {@link #finish} or {@link #next}. */
    abstract void invoke(C call);

    final void start() {
        world.after(Duration.ofNanos(script.pauseNanos()), this::next);
    }

    final boolean isDone() {
        return isDone;
    }

    final void next() {
        C call = script.next();
        if (call == null) {
            isDone = true;
        } else {
            invoke(call);
        }
    }

    final void finish(C call, R result) {
        script.onComplete(call, result);
        start();
    }

    /** Returns the version of a new request, from a clock that is {@code skewMillis} ahead of the simulated time. */
    final Version stamp(long skewMillis, NodeId node) {
        long millis = SimulatedClock.GENESIS_MILLIS + world.nowNanos() / 1_000_000 + skewMillis;
        lastTimestamp = Math.max(lastTimestamp + 1, millis << 16 | 1 << 15 | random.nextInt(1 << 15));
        return new Version(lastTimestamp, node);
    }

    final Duration retryDelay() {
        return Duration.ofMillis(random.nextLong(random.nextInt(4) == 0 ? 5 : 400));
    }
}

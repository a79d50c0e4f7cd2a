package io.murmur.client.internal.connection;

import io.murmur.model.Clock;
import io.murmur.protocol.Handshake;
import io.murmur.transport.Connection;
import io.murmur.transport.OutboundConnection;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The time, randomness, event loop and connections of a {@link Router}. The simulator provides deterministic ones. */
public interface RouterEnvironment {

    Clock clock();

    /** Returns a generator for use on the event loop. */
    RandomGenerator newRandom();

    /**
     * Queues a task for the event loop. Thread-safe.
     *
     * @throws java.util.concurrent.RejectedExecutionException if the event loop has shut down
     */
    void execute(Runnable task);

    /** Runs a task on the event loop after a delay, and returns an action that cancels it. */
    Runnable schedule(long delayNanos, Runnable task);

    /** Runs a task on the event loop at a fixed rate, and returns an action that cancels it. */
    Runnable repeat(long periodNanos, Runnable task);

    /** Runs a task when the event loop has terminated, and returns an action that cancels it. */
    Runnable onTermination(Runnable task);

    /** Returns whether the current thread is an event loop, which must not block. */
    boolean inEventLoop();

    /**
     * Creates a connection without connecting it.
     *
     * @param validator returns the reason for rejecting a node, or null to accept it
     */
    OutboundConnection newConnection(
            String address, Function<Handshake.Welcome, @Nullable String> validator, Connection.Listener listener);
}

package io.murmur.client.internal.connection;

import io.murmur.model.Clock;
import io.murmur.protocol.Handshake;
import io.murmur.transport.Connection;
import io.murmur.transport.ConnectionSettings;
import io.murmur.transport.OutboundConnection;
import io.netty.util.concurrent.FutureListener;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs a {@link Router} on a Netty event loop, with TCP connections. */
public record NettyEnvironment(ClientLoop loop, ConnectionSettings settings) implements RouterEnvironment {

    private static final long MAX_WAITING_BYTES = 16L << 20;

    @Override
    public Clock clock() {
        return settings.clock();
    }

    @Override
    public RandomGenerator newRandom() {
        return new SplittableRandom();
    }

    @Override
    public void execute(Runnable task) {
        loop.eventLoop().execute(task);
    }

    @Override
    public Runnable schedule(long delayNanos, Runnable task) {
        Future<?> timer = loop.eventLoop().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        return () -> timer.cancel(false);
    }

    @Override
    public Runnable repeat(long periodNanos, Runnable task) {
        Future<?> timer = loop.eventLoop().scheduleAtFixedRate(task, periodNanos, periodNanos, TimeUnit.NANOSECONDS);
        return () -> timer.cancel(false);
    }

    @Override
    public Runnable onTermination(Runnable task) {
        FutureListener<Object> listener = ignored -> task.run();
        loop.eventLoop().terminationFuture().addListener(listener);
        return () -> loop.eventLoop().terminationFuture().removeListener(listener);
    }

    @Override
    public boolean inEventLoop() {
        return loop.inGroup();
    }

    @Override
    public OutboundConnection newConnection(
            String address, Function<Handshake.Welcome, @Nullable String> validator, Connection.Listener listener) {
        return new Connection(
                address, settings.withWelcomeValidator(validator), loop.eventLoop(), MAX_WAITING_BYTES, listener);
    }
}

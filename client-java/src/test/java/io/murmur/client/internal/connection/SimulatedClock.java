package io.murmur.client.internal.connection;

import io.murmur.client.FakeCluster;
import io.murmur.client.FakeNode;
import io.murmur.client.internal.DefaultClientBuilder;
import io.murmur.client.internal.DefaultMurmurClient;
import io.murmur.model.Clock;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.assertj.core.util.introspection.FieldSupport;

/**
 * Simulated time for the clients of a {@link FakeCluster}, so that no test waits for a timeout and no machine stall
 * causes one. Thread-safe.
 *
 * <p>Time advances automatically only while a client is idle: all its connections are up, and each request is either in
 * a backoff or was dropped by {@link FakeNode#silence}. While a request is in flight or
 * {@linkplain FakeNode#hold held}, only {@link #advance} moves the time. Only one client should have requests in flight
 * at a time.
 */
public final class SimulatedClock implements Clock {

    /** The interval at which a client checks for late replies. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final FakeCluster cluster;
    private final AtomicLong nanos = new AtomicLong();

    public SimulatedClock(FakeCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns a new client that uses this clock. */
    public DefaultMurmurClient client(UnaryOperator<DefaultClientBuilder> with) {
        DefaultMurmurClient client = cluster.client(builder -> with.apply(builder.clock(this)));
        Router router = client.router();
        loopOf(router).scheduleWithFixedDelay(() -> skipWaiting(router), 1, 1, TimeUnit.MILLISECONDS);
        return client;
    }

    public DefaultMurmurClient client() {
        return client(builder -> builder);
    }

    /** Advances the time, after the client has sent all requests submitted so far. */
    public void advance(DefaultMurmurClient client, Duration by) {
        Router router = client.router();
        loopOf(router)
                .submit(() -> {
                    for (long left = by.toNanos(); left > 0; left -= TICK_NANOS) {
                        tick(router);
                    }
                })
                .syncUninterruptibly();
    }

    /** Returns the simulated time that has passed since this clock was created. */
    public Duration elapsed() {
        return Duration.ofNanos(nanos.get());
    }

    private static EventLoop loopOf(Router router) {
        return ((NettyEnvironment) router.environment()).loop().eventLoop();
    }

    private void skipWaiting(Router router) {
        while (isWaitingForTime(router)) {
            tick(router);
        }
    }

    private boolean isWaitingForTime(Router router) {
        boolean isWaiting = !FieldSupport.extraction()
                .fieldValue("parked", Collection.class, router)
                .isEmpty();
        for (Link link : router.links().all()) {
            if (!link.isReady()) {
                return false;
            }
            for (PendingCall call : link.inFlight().values()) {
                if (!cluster.nodeAt(link.address()).hasIgnored(call.id())) {
                    return false;
                }
                isWaiting |= !call.isDone();
            }
        }
        return isWaiting;
    }

    private void tick(Router router) {
        nanos.addAndGet(TICK_NANOS);
        router.sweep();
    }

    @Override
    public long monotonicNanos() {
        return nanos.get();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }
}

package io.murmur.client;

import io.murmur.model.Clock;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * Simulated time for the clients of a {@link FakeCluster}, so that no test waits for a timeout and no pause of the
 * machine causes one. Thread-safe.
 *
 * <p>Time passes by itself only while a client can do nothing but wait: all its connections are up, and each of its
 * calls is either in a backoff or has met {@link FakeNode#silence}. Time stands still while a request is on its way or
 * {@linkplain FakeNode#hold held}, unless the test calls {@link #advance}. Only one client should have calls in flight
 * at a time.
 */
final class SimulatedClock implements Clock {

    /** The interval at which a client looks for calls that are late. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final FakeCluster cluster;
    private final AtomicLong nanos = new AtomicLong();

    SimulatedClock(FakeCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns a new client that uses this clock. */
    MurmurClient client(UnaryOperator<MurmurClient.Builder> with) {
        MurmurClient client = cluster.client(builder -> with.apply(builder.clock(this)));
        Router router = client.router();
        router.loop().scheduleWithFixedDelay(() -> skipWaiting(router), 1, 1, TimeUnit.MILLISECONDS);
        return client;
    }

    MurmurClient client() {
        return client(builder -> builder);
    }

    /** Lets time pass for a client, after it has sent the calls that were made before. */
    void advance(MurmurClient client, Duration by) {
        Router router = client.router();
        router.loop()
                .submit(() -> {
                    for (long left = by.toNanos(); left > 0; left -= TICK_NANOS) {
                        tick(router);
                    }
                })
                .syncUninterruptibly();
    }

    /** Returns the simulated time that has passed since this clock was created. */
    Duration elapsed() {
        return Duration.ofNanos(nanos.get());
    }

    private void skipWaiting(Router router) {
        while (isWaitingForTime(router)) {
            tick(router);
        }
    }

    private boolean isWaitingForTime(Router router) {
        boolean isWaiting = router.hasParkedCalls();
        for (Link link : router.links().all()) {
            if (!link.isReady()) {
                return false;
            }
            for (PendingCall call : link.inFlight().values()) {
                if (!cluster.nodeAt(link.address()).hasIgnored(call.id())) {
                    return false;
                }
                isWaiting |= !call.isOver();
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

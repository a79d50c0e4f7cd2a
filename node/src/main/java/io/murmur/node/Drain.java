package io.murmur.node;

import io.murmur.engine.EngineShard;
import io.murmur.model.Clock;
import io.murmur.node.net.Server;
import io.murmur.redis.server.RespServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits, during shutdown, until the requests in flight have completed and the clients have disconnected. */
final class Drain {

    private static final Logger LOG = LoggerFactory.getLogger(Drain.class);

    /**
     * How long to wait for clients to disconnect. Healthy clients do so after their last reply, and stalled ones must
     * not delay shutdown.
     */
    private static final long CLIENT_DISCONNECT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final List<EngineShard> shards;
    private final Clock clock;
    private final Server server;
    private final @Nullable RespServer redis;

    Drain(List<EngineShard> shards, Clock clock, Server server, @Nullable RespServer redis) {
        this.shards = shards;
        this.clock = clock;
        this.server = server;
        this.redis = redis;
    }

    /** Blocks until all requests are answered and all clients have disconnected, or the timeout expires. */
    void await(Duration timeout) {
        CountDownLatch drained = new CountDownLatch(shards.size());
        long now = clock.monotonicNanos();
        long deadline = now + timeout.toNanos();
        long clientsDeadline = Math.min(deadline, now + CLIENT_DISCONNECT_TIMEOUT_NANOS);
        for (EngineShard shard : shards) {
            shard.loop().execute(() -> {
                shard.stopSweepers();
                checkDrained(shard, drained, clientsDeadline, deadline);
            });
        }
        try {
            if (!drained.await(timeout.toMillis() + 1000, TimeUnit.MILLISECONDS)) {
                LOG.warn("timed out waiting for requests in flight (timeouts.drain); continuing shutdown");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Polls until a shard is idle. Also waits for connected clients, because they may still send requests. */
    private void checkDrained(EngineShard shard, CountDownLatch drained, long clientsDeadline, long deadline) {
        long now = clock.monotonicNanos();
        boolean hasClients = server.hasClients() || (redis != null && redis.count() > 0);
        boolean isWaitingForClients = hasClients && now - clientsDeadline < 0;
        boolean hasPendingReplies = redis != null && redis.hasPendingReplies();
        boolean isDone = shard.quorum().pendingCalls() == 0 && !isWaitingForClients && !hasPendingReplies;
        if (isDone || now - deadline > 0) {
            drained.countDown();
        } else {
            shard.loop().timers().after(POLL_INTERVAL, () -> checkDrained(shard, drained, clientsDeadline, deadline));
        }
    }
}

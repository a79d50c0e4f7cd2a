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

    /** A client that lives hangs up as soon as it has its answers; one that does not must not hold up the end. */
    private static final long CLIENTS_LEAVE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** So often is looked whether calls on their way have ended. */
    private static final Duration LOOK_AGAIN = Duration.ofMillis(5);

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
        long clientsDeadline = Math.min(deadline, now + CLIENTS_LEAVE_NANOS);
        for (EngineShard shard : shards) {
            shard.loop().execute(() -> checkDrained(shard, drained, clientsDeadline, deadline));
        }
        try {
            if (!drained.await(timeout.toMillis() + 1000, TimeUnit.MILLISECONDS)) {
                LOG.warn("gave up waiting for calls on their way");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** While a client is there, another call may come. */
    private void checkDrained(EngineShard shard, CountDownLatch drained, long clientsDeadline, long deadline) {
        long now = clock.monotonicNanos();
        boolean hasClients = server.hasClients() || (redis != null && redis.count() > 0);
        boolean isAwaited = hasClients && now - clientsDeadline < 0;
        boolean isAnswering = redis != null && redis.isAnswering();
        boolean isDone = shard.quorum().pendingCalls() == 0 && !isAwaited && !isAnswering;
        if (isDone || now - deadline > 0) {
            drained.countDown();
        } else {
            shard.loop().timers().after(LOOK_AGAIN, () -> checkDrained(shard, drained, clientsDeadline, deadline));
        }
    }
}

package io.murmur.node.http;

import io.murmur.security.FairQueue;
import io.netty.channel.Channel;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Holds a connection's single active timeout. Confined to the connection's event loop. */
final class ConnectionTimeout {

    private final Channel channel;
    private @Nullable ScheduledFuture<?> running;

    ConnectionTimeout(Channel channel) {
        this.channel = channel;
    }

    /** Starts a timeout and cancels the previous one. It starts again if it ends while the connection is in a {@link FairQueue}. */
    void start(Duration timeout, Runnable callback) {
        cancel();
        Runnable onExpiry = () -> {
            if (FairQueue.isWaiting(channel)) {
                start(timeout, callback);
            } else {
                callback.run();
            }
        };
        running = channel.eventLoop().schedule(onExpiry, timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    void cancel() {
        if (running != null) {
            running.cancel(false);
            running = null;
        }
    }

    boolean isRunning() {
        return running != null;
    }
}

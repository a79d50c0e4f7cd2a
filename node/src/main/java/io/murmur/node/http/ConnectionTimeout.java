package io.murmur.node.http;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Holds a connection's single active timeout. Confined to the connection's event loop. */
final class ConnectionTimeout {

    private final EventLoop loop;
    private @Nullable ScheduledFuture<?> running;

    ConnectionTimeout(EventLoop loop) {
        this.loop = loop;
    }

    /** Starts a timeout and cancels the previous one. */
    void start(Duration timeout, Runnable callback) {
        cancel();
        running = loop.schedule(callback, timeout.toNanos(), TimeUnit.NANOSECONDS);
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

package io.murmur.node;

import io.murmur.model.InvariantError;
import io.murmur.model.Invariants;
import io.murmur.node.loops.ElasticLoopGroup;
import io.murmur.spi.Fatal;
import io.murmur.storage.file.FileDisk;
import io.murmur.transport.Transport;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a node's threads, and stops the node when a check of {@link Invariants} fails on one of them. Thread-safe.
 *
 * <p>In a server, {@link Fatal} halts the process. An embedded node must leave the JVM running, so its disk rejects
 * writes from then on, and each event loop closes its sockets before it runs another task of the failing thread.
 */
final class FailStop {

    private static final Logger LOG = LoggerFactory.getLogger(FailStop.class);

    private final String nodeName;
    private final FileDisk disk;
    private final Fatal fatal;
    private final List<EventExecutor> loops = new CopyOnWriteArrayList<>();
    private final AtomicReference<@Nullable InvariantError> failure = new AtomicReference<>();

    FailStop(String nodeName, FileDisk disk, Fatal fatal) {
        this.nodeName = nodeName;
        this.disk = disk;
        this.fatal = fatal;
    }

    /** Returns a factory for daemon threads that are named after the node and their role. */
    ThreadFactory threads(String role) {
        ThreadFactory factory = new DefaultThreadFactory(nodeName + "-" + role, true);
        return task -> factory.newThread(() -> Invariants.runWithHandler(this::stop, task));
    }

    /** Creates one event loop with its own thread. */
    EventLoopGroup loop(String role) {
        return loops(1, 1, 1, role);
    }

    /** Creates event loops. They are Netty's own if each always has a thread, which also works with Netty 4.1. */
    EventLoopGroup loops(int count, int minThreads, int maxThreads, String role) {
        EventLoopGroup group;
        if (minThreads == count) {
            group = Transport.loops(count, threads(role));
        } else {
            group = new ElasticLoopGroup(count, minThreads, maxThreads, threads(role));
        }
        group.forEach(loops::add);
        return group;
    }

    /** Returns the failed check that stopped the node, or null. */
    @Nullable
    InvariantError failure() {
        return failure.get();
    }

    private void stop(InvariantError error) {
        boolean isFirst = failure.compareAndSet(null, error);
        try {
            fatal.stop(error);
        } finally {
            disk.rejectWrites();
            loops.forEach(FailStop::disconnect);
            if (isFirst) {
                LOG.error("stopped the embedded node '{}', because an invariant is violated", nodeName, error);
            }
        }
    }

    /** Closes a loop's channels and stops it. Netty may leave them open if a loop is shut down while it runs tasks. */
    static void disconnect(EventExecutor loop) {
        if (loop.inEventLoop()) {
            // The loops of an ElasticLoopGroup close their channels themselves.
            if (loop instanceof SingleThreadEventLoop plain) {
                List<Channel> channels = new ArrayList<>();
                plain.registeredChannelsIterator().forEachRemaining(channels::add);
                channels.forEach(Channel::close);
            }
            loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        } else {
            try {
                // Runs before any reply that the failing thread hands to this loop later.
                loop.execute(() -> disconnect(loop));
            } catch (RejectedExecutionException ignored) {
                // The loop has already closed its channels.
            }
        }
    }
}

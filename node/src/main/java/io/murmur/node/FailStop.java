package io.murmur.node;

import io.murmur.cluster.Fatal;
import io.murmur.model.InvariantError;
import io.murmur.model.Invariants;
import io.murmur.node.loops.ElasticLoopGroup;
import io.murmur.storage.file.FileDisk;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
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
    private final List<EventLoopGroup> loops = new CopyOnWriteArrayList<>();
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

    ElasticLoopGroup loops(int count, int minThreads, int maxThreads, String role) {
        ElasticLoopGroup group = new ElasticLoopGroup(count, minThreads, maxThreads, threads(role));
        loops.add(group);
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
            loops.forEach(EventLoopGroup::shutdownGracefully);
            if (isFirst) {
                LOG.error("stopped the embedded node '{}', because an invariant is violated", nodeName, error);
            }
        }
    }
}

package io.murmur.client.internal.topic;

import io.murmur.protocol.pubsub.TopicMessage;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Queues the messages for the listeners of one client, and calls each listener serially on an executor. Above a limit
 * for all queues together, a gap replaces the largest one. A message for several listeners counts once. Thread-safe.
 */
final class Backlogs {

    private static final int REFERENCE_BYTES = 8;

    /** Receives the events of one backlog. Its methods must not throw. */
    interface Target {

        /** Handles a message; {@code isShared} says whether other targets get the same arrays. */
        void onMessage(TopicMessage message, boolean isShared);

        void onGap();

        void onOutage(Throwable cause);
    }

    private static final class QueuedMessage {
        private final TopicMessage message;
        private final boolean isShared;
        private int references;

        QueuedMessage(TopicMessage message, int references) {
            this.message = message;
            this.isShared = references > 1;
            this.references = references;
        }
    }

    private final long maxBytes;
    private final Executor executor;

    /** The backlogs that have a task on the executor. Only they can hold messages. */
    private final Set<Backlog> running = new HashSet<>();

    private long totalBytes;

    /** Creates the backlogs of a client. The executor must not run a task on the calling thread. */
    Backlogs(long maxBytes, Executor executor) {
        this.maxBytes = maxBytes;
        this.executor = executor;
    }

    Backlog open(Target target) {
        return new Backlog(target);
    }

    synchronized long bytes() {
        return totalBytes;
    }

    /** Appends a message to several backlogs. */
    synchronized void add(TopicMessage message, List<Backlog> backlogs) {
        if (backlogs.isEmpty()) {
            return;
        }
        QueuedMessage queued = new QueuedMessage(message, backlogs.size());
        totalBytes += message.size() + (long) REFERENCE_BYTES * backlogs.size();
        backlogs.forEach(backlog -> backlog.add(queued));
        while (totalBytes > maxBytes) {
            Backlog largest = Collections.max(running, Comparator.comparingLong(backlog -> backlog.bytes));
            largest.clear();
            largest.addGap();
        }
    }

    private void release(QueuedMessage queued) {
        totalBytes -= REFERENCE_BYTES + (--queued.references == 0 ? queued.message.size() : 0);
    }

    /** The events that wait for one listener. Guarded by the enclosing instance. */
    final class Backlog {

        private final Target target;
        private final Queue<QueuedMessage> messages = new ArrayDeque<>(0);
        private long bytes;

        /** The number of messages that have left the queue. */
        private long removedCount;

        /** The values of {@link #removedCount} at which a gap is due, in ascending order. */
        private final ArrayDeque<Long> gaps = new ArrayDeque<>(0);

        private @Nullable Throwable outage;
        private boolean isClosed;

        private Backlog(Target target) {
            this.target = target;
        }

        private void add(QueuedMessage queued) {
            if (isClosed) {
                release(queued);
            } else {
                messages.add(queued);
                bytes += queued.message.size();
                schedule();
            }
        }

        /** Appends a gap, unless the last event is one. */
        void addGap() {
            synchronized (Backlogs.this) {
                Long position = removedCount + messages.size();
                if (!position.equals(gaps.peekLast())) {
                    gaps.add(position);
                    schedule();
                }
            }
        }

        /** Reports an outage once the queued messages have been delivered. */
        void addOutage(Throwable cause) {
            synchronized (Backlogs.this) {
                outage = cause;
                schedule();
            }
        }

        /** Discards the queued events and all later ones. */
        void close() {
            synchronized (Backlogs.this) {
                isClosed = true;
                clear();
            }
        }

        private void clear() {
            messages.forEach(Backlogs.this::release);
            messages.clear();
            gaps.clear();
            bytes = 0;
        }

        private void schedule() {
            if (!isClosed && running.add(this)) {
                executor.execute(() -> {
                    for (Runnable call = next(); call != null; call = next()) {
                        call.run();
                    }
                });
            }
        }

        /** Removes the next event and returns the call for it, or returns null and ends the task. */
        private @Nullable Runnable next() {
            synchronized (Backlogs.this) {
                if (!isClosed && !gaps.isEmpty() && gaps.element() == removedCount) {
                    gaps.remove();
                    return target::onGap;
                }
                QueuedMessage queued = messages.poll();
                if (queued != null) {
                    removedCount++;
                    bytes -= queued.message.size();
                    release(queued);
                    return () -> target.onMessage(queued.message, queued.isShared);
                }
                Throwable cause = outage;
                outage = null;
                if (cause != null && !isClosed) {
                    return () -> target.onOutage(cause);
                }
                running.remove(this);
                return null;
            }
        }
    }
}

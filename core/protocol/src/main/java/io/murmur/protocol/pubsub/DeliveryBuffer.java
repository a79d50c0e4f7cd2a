package io.murmur.protocol.pubsub;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Queues the deliveries for one client on a node. The client fetches them in batches. A batch is kept until the client
 * acknowledges it, so a poll can be retried. If the queue overflows, a gap replaces its messages. Not thread-safe.
 */
public final class DeliveryBuffer {

    /** Maximum size of a batch of several deliveries. */
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private static final int ID_BYTES = 16;

    /** Connects a buffer to its subscriptions and to the node's memory accounting. */
    public interface Owner {

        /** Returns whether a subscription still exists. */
        boolean isSubscribed(long subscription);

        /** Called before a message is counted in {@link DeliveryBuffer#bytes}. */
        default void retained(TopicMessage message) {}

        /** Called after a message is no longer counted in {@link DeliveryBuffer#bytes}. */
        default void released(TopicMessage message) {}
    }

    /** A {@link Delivery} to which subscriptions can be added until it is sent. */
    private record Entry(
            Collection<Long> subscriptions,
            @Nullable TopicMessage message,
            @Nullable MessageOrigin origin) {

        long size() {
            return (message == null ? 0 : message.size()) + (long) ID_BYTES * subscriptions.size();
        }

        /** Returns whether this entry has the very same arrays as a message, or both are gaps. */
        boolean holds(@Nullable TopicMessage other, @Nullable MessageOrigin otherOrigin) {
            return Objects.equals(message, other) && Objects.equals(origin, otherOrigin);
        }
    }

    private final long maxBytes;
    private final Owner owner;
    private final Deque<Entry> unsent = new ArrayDeque<>();
    private final List<Entry> batch = new ArrayList<>();
    private long position;
    private long bytes;

    /** Creates an empty buffer that overflows above {@code maxBytes}. */
    public DeliveryBuffer(long maxBytes, Owner owner) {
        this.maxBytes = maxBytes;
        this.owner = owner;
    }

    /** Returns the approximate memory of all deliveries, in bytes. */
    public long bytes() {
        return bytes;
    }

    /** Returns the number of batches so far. The client acknowledges the latest one by sending this number. */
    public long position() {
        return position;
    }

    /**
     * Queues a message. Consecutive calls for the same message produce one delivery.
     *
     * @param message null for a gap
     */
    public void add(long subscription, @Nullable TopicMessage message, @Nullable MessageOrigin origin) {
        append(subscription, message, origin);
        if (bytes > maxBytes) {
            Set<Long> affected = new LinkedHashSet<>();
            unsent.forEach(entry -> affected.addAll(entry.subscriptions()));
            release(unsent);
            affected.stream().filter(owner::isSubscribed).forEach(id -> append(id, null, null));
        }
    }

    private void append(long subscription, @Nullable TopicMessage message, @Nullable MessageOrigin origin) {
        Entry last = unsent.peekLast();
        if (last == null || !last.holds(message, origin) || last.subscriptions().size() == ChannelFilter.MAX_COUNT) {
            last = new Entry(message == null ? new LinkedHashSet<>() : new ArrayList<>(1), message, origin);
            if (message != null) {
                owner.retained(message);
            }
            unsent.add(last);
            bytes += last.size();
        }
        bytes += last.subscriptions().add(subscription) ? ID_BYTES : 0;
    }

    /**
     * Returns the batch that follows a position, or an empty list if there is none yet.
     *
     * @param acknowledged the {@link #position} of the last batch that the client has received, initially 0
     */
    public List<Delivery> poll(long acknowledged) {
        if (acknowledged == position) {
            release(batch);
            long batchBytes = 0;
            while (!unsent.isEmpty()
                    && (batch.isEmpty() || batchBytes + unsent.element().size() <= MAX_BATCH_BYTES)) {
                batchBytes += unsent.element().size();
                batch.add(unsent.remove());
            }
            position += batch.isEmpty() ? 0 : 1;
        }
        return batch.stream()
                .map(entry -> new Delivery(List.copyOf(entry.subscriptions()), entry.message(), entry.origin()))
                .toList();
    }

    /** Drops all deliveries. The buffer must not be polled afterwards. */
    public void close() {
        release(batch);
        release(unsent);
    }

    private void release(Collection<Entry> entries) {
        for (Entry entry : entries) {
            bytes -= entry.size();
            if (entry.message() != null) {
                owner.released(entry.message());
            }
        }
        entries.clear();
    }
}

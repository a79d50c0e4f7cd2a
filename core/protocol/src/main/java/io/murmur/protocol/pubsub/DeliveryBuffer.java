package io.murmur.protocol.pubsub;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Queues the deliveries for one client on a node. The client fetches them in batches. A batch is kept until the client
 * acknowledges it, so a poll can be retried. If the queue overflows, a gap replaces its messages. Not thread-safe.
 */
public final class DeliveryBuffer {

    /** Maximum size of a batch of several deliveries. */
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private static final int GAP_BYTES = 64;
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

    private final long maxBytes;
    private final Owner owner;
    private final Deque<Delivery> unsent = new ArrayDeque<>();
    private final List<Delivery> batch = new ArrayList<>();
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
     * Queues a delivery. A message must be added once for all its subscriptions, because the client drops a second
     * delivery with the same origin.
     */
    public void add(Delivery delivery) {
        append(delivery);
        if (bytes > maxBytes) {
            Set<Long> affected = new HashSet<>();
            unsent.forEach(dropped -> affected.addAll(dropped.subscriptions()));
            release(unsent);
            append(Delivery.gap(affected.stream().filter(owner::isSubscribed).toList()));
        }
    }

    private void append(Delivery delivery) {
        if (delivery.message() != null) {
            owner.retained(delivery.message());
        }
        unsent.add(delivery);
        bytes += sizeOf(delivery);
    }

    private static long sizeOf(Delivery delivery) {
        return (delivery.message() == null ? GAP_BYTES : delivery.message().size())
                + (long) ID_BYTES * delivery.subscriptions().size();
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
            while (!unsent.isEmpty() && (batch.isEmpty() || batchBytes + sizeOf(unsent.element()) <= MAX_BATCH_BYTES)) {
                batchBytes += sizeOf(unsent.element());
                batch.add(unsent.remove());
            }
            position += batch.isEmpty() ? 0 : 1;
        }
        return List.copyOf(batch);
    }

    /** Drops all deliveries. The buffer must not be polled afterwards. */
    public void close() {
        release(batch);
        release(unsent);
    }

    private void release(Collection<Delivery> deliveries) {
        for (Delivery delivery : deliveries) {
            bytes -= sizeOf(delivery);
            if (delivery.message() != null) {
                owner.released(delivery.message());
            }
        }
        deliveries.clear();
    }
}

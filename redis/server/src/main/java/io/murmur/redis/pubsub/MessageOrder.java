package io.murmur.redis.pubsub;

import io.murmur.model.MessageStamps;
import io.murmur.peer.Publication;
import io.murmur.peer.Publication.Position;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Holds back the messages of a commit until those of its predecessors have been delivered
 * (docs/design/changes.md#order-of-messages).
 *
 * <p>Messages leave in the order of their stamps. A predecessor has a lower stamp, so waits form no cycle. A node's
 * stamps grow, so a client's later messages stay behind a held one. No message is dropped. Thread-safe.
 */
final class MessageOrder {

    /** The number of {@linkplain PubSubSender#TICK_MILLIS ticks} after which a message stops waiting. */
    static final int MAX_HELD_TICKS = 10;

    static final long MAX_HELD_BYTES = 16 << 20;
    static final int MAX_DELIVERED_STAMPS = 1 << 16;

    private static final Position FIRST = new Position(MessageStamps.NONE, List.of(), false);

    private record Held(Publication message, Position position, Queue<Long> awaited, long arrival, long tick) {}

    private final Consumer<Publication> subscribers;
    private final Queue<Held> held = new PriorityQueue<>(
            Comparator.comparingLong((Held it) -> it.position.stamp()).thenComparingLong(Held::arrival));
    private final NavigableSet<Long> delivered = new TreeSet<>();

    /** No message waits for a stamp up to this one. */
    private long floor;

    private long heldBytes;
    private long arrivals;
    private long ticks;

    MessageOrder(Consumer<Publication> subscribers) {
        this.subscribers = subscribers;
    }

    /** Delivers a message of any node, now or later. */
    synchronized void add(Publication message) {
        Position position = Objects.requireNonNullElse(message.position(), FIRST);

        held.add(new Held(message, position, new ArrayDeque<>(position.predecessors()), arrivals++, ticks));
        heldBytes += message.size();
        deliverReady();
    }

    /** Releases the messages that have waited too long. All earlier commits are then given up together. */
    synchronized void tick() {
        ticks++;
        for (Held each : held) {
            if (ticks - each.tick >= MAX_HELD_TICKS) {
                floor = Math.max(floor, each.position.stamp());
            }
        }
        deliverReady();
    }

    private void deliverReady() {
        while (!held.isEmpty() && (heldBytes > MAX_HELD_BYTES || removeDelivered(held.element().awaited))) {
            Held next = held.remove();
            heldBytes -= next.message.size();
            if (next.position.isLast()
                    && delivered.add(next.position.stamp())
                    && delivered.size() > MAX_DELIVERED_STAMPS) {
                floor = Math.max(floor, delivered.removeFirst());
            }
            subscribers.accept(next.message);
        }
    }

    /** Removes the leading stamps that need no wait, and returns whether none is left. */
    private boolean removeDelivered(Queue<Long> awaited) {
        while (!awaited.isEmpty() && (awaited.element() <= floor || delivered.contains(awaited.element()))) {
            awaited.remove();
        }
        return awaited.isEmpty();
    }
}

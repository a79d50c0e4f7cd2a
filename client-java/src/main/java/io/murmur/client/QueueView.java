package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A work queue with at-least-once delivery. A received message is hidden from other consumers, and is delivered again
 * unless it is acknowledged within the visibility timeout. A delivery is <em>stale</em> once its message has been
 * acknowledged, released or delivered again. Passing a message of another queue causes an
 * {@link IllegalArgumentException}.
 *
 * <p>Redis clients see a stream with the consumer group {@code workers}, whose entries have the field {@code body}.
 * {@link #size} is the length of the stream, which includes the messages in flight. See {@link CollectionView} for
 * errors and thread-safety.
 *
 * @param <E> the type of the message bodies
 */
public interface QueueView<E> extends CollectionView {
    /** Appends a message, and returns its id. */
    default String send(E body) {
        return sendAll(List.of(Objects.requireNonNull(body, "body"))).get(0);
    }

    /** Appends messages in order, and returns their ids. */
    List<String> sendAll(Collection<? extends E> bodies);

    /** Receives one message like {@link #receive(int, Duration)}; empty if none becomes available in time. */
    default Optional<QueueMessage<E>> receive(Duration maxWait) throws InterruptedException {
        return receive(1, maxWait).stream().findFirst();
    }

    /**
     * Waits until a message is available, and receives up to {@code count} messages. Redeliveries come first, and then
     * new messages in the order in which they were sent. A batch ends early once it has 1 MiB.
     *
     * @param count from 1 to 100
     * @param maxWait how long to wait, independently of the request timeout; zero or less does not wait
     * @return the messages; empty if none became available in time
     * @throws IllegalArgumentException if {@code count} is out of range
     * @throws InterruptedException if the thread is interrupted while it waits; no message has been received
     */
    List<QueueMessage<E>> receive(int count, Duration maxWait) throws InterruptedException;

    /** Removes a processed message. Returns false, and changes nothing, if the delivery is stale. */
    boolean acknowledge(QueueMessage<E> message);

    /** Acknowledges the deliveries that are not stale, and returns their number. */
    long acknowledgeAll(Collection<QueueMessage<E>> messages);

    /** Restarts a message's visibility timeout. Returns false, and changes nothing, if the delivery is stale. */
    boolean extend(QueueMessage<E> message);

    /** Makes a message available again immediately. Returns false, and changes nothing, if the delivery is stale. */
    boolean release(QueueMessage<E> message);

    /** Returns the number of messages that have been delivered but not acknowledged. */
    long inFlightCount();

    @Override
    QueueView<E> withOptions(RequestOptions options);
}

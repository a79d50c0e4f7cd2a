package io.murmur.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A work queue with at-least-once delivery. A received message is hidden from other consumers, and is delivered again
 * unless it is acknowledged within the visibility timeout. A delivery is <em>stale</em> once its message has been
 * acknowledged, released, dead-lettered or delivered again. Passing a message of another queue causes an
 * {@link IllegalArgumentException}.
 *
 * <p>Redis clients see a stream with the consumer group {@code workers}, whose entries have the field {@code body}.
 * {@link #size} includes the messages that are delayed or in flight. A queue does not inherit its cache's default TTL.
 *
 * <p>Share one view among threads: it combines their concurrent calls of {@code send}, {@code receive} and
 * {@code acknowledge} into fewer requests. A call may first wait for the previous request, for at most 5 % of its
 * timeout. See {@link CollectionView} for errors and thread-safety.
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

    /** Sends one message like {@link #sendAll(Collection, Duration)}. */
    default void send(E body, Duration delay) {
        sendAll(List.of(Objects.requireNonNull(body, "body")), delay);
    }

    /**
     * Stores messages that no consumer can receive until a delay has passed on the cluster's clock. They then join the
     * end of the queue, in the order of their due times, and get their ids.
     *
     * @param delay at most 36,525 days; zero or less sends the messages immediately
     * @throws IllegalArgumentException if the delay is too long
     */
    void sendAll(Collection<? extends E> bodies, Duration delay);

    /** Receives one message like {@link #receive(int, Duration)}; empty if none becomes available in time. */
    default Optional<QueueMessage<E>> receive(Duration maxWait) throws InterruptedException {
        return receive(1, maxWait).stream().findFirst();
    }

    /**
     * Waits until a message is available, and receives up to {@code count} messages. Redeliveries come first, and then
     * new messages in the order in which they were sent. A batch ends early once it has 10,000 messages or about 1 MiB.
     *
     * <p>Messages that have reached the {@linkplain QueueOptions#maxDeliveries limit on deliveries} are moved to the
     * dead-letter queue instead, even if that takes longer than {@code maxWait}.
     *
     * @param count at least 1
     * @param maxWait how long to wait, independently of the request timeout; zero or less does not wait
     * @return the messages; empty if none became available in time
     * @throws IllegalArgumentException if {@code count} is out of range
     * @throws InterruptedException if the thread is interrupted while it waits; no message has been received
     */
    List<QueueMessage<E>> receive(int count, Duration maxWait) throws InterruptedException;

    /** Starts a worker with the {@linkplain WorkerOptions#defaults default options}. */
    default QueueWorker work(QueueHandler<E> handler) {
        return work(handler, WorkerOptions.defaults());
    }

    /**
     * Starts a worker, which receives messages in the background and passes them to a handler. Close it before the
     * client. A message whose handler keeps failing is retried forever, unless this view has a
     * {@linkplain QueueOptions#maxDeliveries limit on deliveries}.
     */
    QueueWorker work(QueueHandler<E> handler, WorkerOptions options);

    /** Removes a processed message. Returns false, and changes nothing, if the delivery is stale. */
    default boolean acknowledge(QueueMessage<E> message) {
        return acknowledgeAll(List.of(Objects.requireNonNull(message, "message"))) > 0;
    }

    /** Acknowledges the deliveries that are not stale, and returns their number. */
    long acknowledgeAll(Collection<QueueMessage<E>> messages);

    /** Restarts a message's visibility timeout. Returns false, and changes nothing, if the delivery is stale. */
    default boolean extend(QueueMessage<E> message) {
        return extendAll(List.of(Objects.requireNonNull(message, "message"))) > 0;
    }

    /** Restarts the visibility timeouts of the deliveries that are not stale, and returns their number. */
    long extendAll(Collection<QueueMessage<E>> messages);

    /** Makes a message available again immediately. Returns false, and changes nothing, if the delivery is stale. */
    default boolean release(QueueMessage<E> message) {
        return release(message, Duration.ZERO);
    }

    /** Releases one message like {@link #releaseAll(Collection, Duration)}. Returns false if the delivery is stale. */
    default boolean release(QueueMessage<E> message, Duration delay) {
        return releaseAll(List.of(Objects.requireNonNull(message, "message")), delay) > 0;
    }

    /** Releases the deliveries that are not stale, and returns their number. */
    default long releaseAll(Collection<QueueMessage<E>> messages) {
        return releaseAll(messages, Duration.ZERO);
    }

    /**
     * Ends the deliveries that are not stale, and returns their number. Their messages keep their ids and delivery
     * counts, and become available after a delay, whatever the visibility timeout. Use it to retry with backoff.
     *
     * @param delay at most 36,525 days; zero or less makes the messages available immediately
     * @throws IllegalArgumentException if the delay is too long
     */
    long releaseAll(Collection<QueueMessage<E>> messages, Duration delay);

    /**
     * Moves a message to the dead-letter queue without further deliveries. Does nothing if the delivery is stale.
     *
     * @throws IllegalStateException if this view has no {@linkplain QueueOptions#maxDeliveries dead-letter queue}
     */
    void deadLetter(QueueMessage<E> message);

    /** Returns the number of messages that have been delivered, and were neither acknowledged nor delayed since. */
    long inFlightCount();

    /** Returns the number of messages that were sent or released with a delay. It may include some that are due. */
    long delayedCount();

    @Override
    QueueView<E> withOptions(RequestOptions options);
}

package io.murmur.client;

import io.murmur.client.internal.view.DefaultQueueOptions;
import java.time.Duration;

/**
 * Determines when a {@link QueueView} delivers a message again. The options are not stored with the queue, so give all
 * its consumers the same ones. Immutable and thread-safe: each method returns a copy. Applications must not implement
 * this interface.
 */
public interface QueueOptions {

    /** Returns a visibility timeout of 30 s, and no limit on deliveries. */
    static QueueOptions defaults() {
        return DefaultQueueOptions.DEFAULTS;
    }

    /**
     * Sets the time after which the view receives a message that another delivery has not acknowledged.
     *
     * @param timeout from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the timeout is out of range
     */
    QueueOptions visibilityTimeout(Duration timeout);

    /**
     * Limits the deliveries of each message. Instead of delivering a message once more, {@link QueueView#receive(int,
     * Duration) receive} moves it to a dead-letter queue. The move is atomic, and does not decode the body. The dead
     * letter is a new message, with its own id and delivery count.
     *
     * @param count at least 1
     * @param deadLetterQueue another queue of the same cache; its codec and options are not used
     * @throws IllegalArgumentException if the count is out of range
     */
    QueueOptions maxDeliveries(int count, QueueView<?> deadLetterQueue);
}

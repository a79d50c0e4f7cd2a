package io.murmur.client;

/**
 * Processes the messages of a {@link QueueWorker}. Must be thread-safe if the worker's concurrency is above 1.
 *
 * @param <E> the type of the message bodies
 */
@FunctionalInterface
public interface QueueHandler<E> {

    /**
     * Processes one delivery. The worker acknowledges the message if this method returns.
     *
     * @throws Exception to have the message delivered again after a backoff
     */
    void handle(QueueMessage<E> message) throws Exception;
}

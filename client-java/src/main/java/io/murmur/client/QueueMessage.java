package io.murmur.client;

/**
 * One delivery of a message from a {@link QueueView}. Immutable and thread-safe. Applications must not implement this
 * interface.
 *
 * @param <E> the type of the body
 */
public interface QueueMessage<E> {
    /** Returns the id of the stream entry, such as {@code 1767225600000-0}. All deliveries of a message share it. */
    String id();

    /**
     * Decodes the body. A message that cannot be decoded can still be acknowledged.
     *
     * @throws InvalidRequestException if the codec fails, or the stream entry has no field named {@code body}
     */
    E body();

    /** Returns the number of this delivery, starting at 1. */
    long deliveryCount();
}

package io.murmur.client;

/** The subscription of one {@link TopicListener}. Thread-safe. */
public interface Subscription extends AutoCloseable {

    /** Returns whether this subscription or its client has been closed. Nothing else ends a subscription. */
    boolean isClosed();

    /**
     * Ends the subscription without blocking, and discards the messages that wait for the listener. A message that is
     * being delivered may still reach it. The listener may call this method. Idempotent.
     */
    @Override
    void close();
}

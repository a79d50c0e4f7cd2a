package io.murmur.client;

import java.util.concurrent.CompletableFuture;

/**
 * A topic, or all topics that match a pattern, to which listeners can subscribe. Thread-safe.
 *
 * @param <M> the type of the messages
 */
public interface Subscribable<M> {

    /** Returns the topic's name, or the pattern. */
    String name();

    /**
     * Subscribes a listener, and blocks until the subscription is active. The listener receives the messages that are
     * published afterwards through any node, or is {@linkplain TopicListener#onMessagesMissed notified of a loss}. If a
     * node fails, the subscription moves to another one. It lasts until it or the client is closed.
     *
     * @throws UnauthorizedException if the user may not use the channel. A pattern must be equal to that of one of the
     *     user's channel rules
     * @throws MurmurException if no node has confirmed the subscription within the client's request timeout
     */
    Subscription subscribe(TopicListener<? super M> listener);

    /** Subscribes like {@link #subscribe}, without blocking. The future completes on the client's event loop. */
    CompletableFuture<Subscription> subscribeAsync(TopicListener<? super M> listener);
}

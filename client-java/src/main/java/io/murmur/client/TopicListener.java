package io.murmur.client;

import org.slf4j.LoggerFactory;

/**
 * Receives the messages of a subscription. The methods are called one at a time for each subscription, on a thread of
 * the client that is not its event loop. They may block and use the client, which does not delay other listeners.
 *
 * @param <M> the type of the messages
 */
@FunctionalInterface
public interface TopicListener<M> {

    /**
     * Handles a message. An exception is passed to {@link #onError}.
     *
     * @param channel the name of the topic, decoded as UTF-8
     */
    void onMessage(String channel, M message);

    /**
     * Called when messages may have been lost. Reload any state that depends on them here: the subscription is active,
     * so it also receives the messages that are published during this call. The default logs a warning.
     *
     * <p>It is called after the subscription has moved to another node, and when any node fails, starts or is removed.
     * It is also called if this listener is too slow: when 64 MiB of messages wait for the listeners of a client, the
     * largest backlog is dropped.
     *
     * @param name the topic's name, or the pattern
     */
    default void onMessagesMissed(String name) {
        LoggerFactory.getLogger(TopicListener.class)
                .warn("a listener of '{}' may have missed messages; override onMessagesMissed to handle this", name);
    }

    /**
     * Called when a message cannot be decoded, when another method of this listener throws, and once per outage when no
     * node accepts the subscription. The subscription continues in these cases. It ends with an
     * {@link UnauthorizedException} if the user loses the permission for it. The default logs a warning.
     *
     * @param name the channel of the message, or else the subscribed name or pattern
     * @param error an {@link InvalidRequestException} for an undecodable message, and another {@link MurmurException}
     *     for an outage
     */
    default void onError(String name, Throwable error) {
        LoggerFactory.getLogger(TopicListener.class)
                .warn("error in a subscription to '{}', which continues", name, error);
    }
}

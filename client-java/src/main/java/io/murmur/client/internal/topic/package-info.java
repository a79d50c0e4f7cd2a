/**
 * Publish/subscribe (docs/design/changes.md#topics). {@code TopicPublisher} sends messages. {@code TopicSubscriber}
 * runs the protocol of {@code SubscriberState}, and passes the messages through {@code Backlogs} to
 * {@code ListenerThreads}.
 */
@NullMarked
package io.murmur.client.internal.topic;

import org.jspecify.annotations.NullMarked;

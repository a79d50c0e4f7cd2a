package io.murmur.client.internal.topic;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.client.Codec;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.TopicListener;
import io.murmur.client.UndecodableValueException;
import io.murmur.model.Units;
import io.murmur.protocol.pubsub.TopicMessage;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes messages and calls an application's listener. No method throws, whatever the codec or the listener does.
 *
 * @param name the topic's name, or the pattern
 */
record ListenerCalls<M>(String name, Codec<M> codec, TopicListener<? super M> listener) implements Backlogs.Target {

    private static final Logger LOG = LoggerFactory.getLogger(ListenerCalls.class);

    @Override
    public void onMessage(TopicMessage message, boolean isShared) {
        String channel = new String(message.channel(), UTF_8);
        try {
            // Codec.bytes() passes the array on, and one listener must not see the changes of another.
            listener.onMessage(
                    channel, decode(channel, isShared ? message.content().clone() : message.content()));
        } catch (Throwable e) {
            report(channel, e);
        }
    }

    private M decode(String channel, byte[] content) {
        try {
            return Objects.requireNonNull(codec.decode(content), "the codec returned null");
        } catch (Exception e) {
            throw new UndecodableValueException(
                    "bad request: cannot decode a message of " + Units.bytes(content.length) + " on topic '" + channel
                            + "': " + e.getMessage(),
                    Effect.NONE,
                    e);
        }
    }

    @Override
    public void onGap() {
        try {
            listener.onMessagesMissed(name);
        } catch (Throwable e) {
            report(name, e);
        }
    }

    @Override
    public void onOutage(Throwable cause) {
        report(name, cause);
    }

    private void report(String channel, Throwable error) {
        try {
            listener.onError(channel, error);
        } catch (Throwable e) {
            LOG.warn("onError of a listener of '{}' failed while handling {}", name, error.toString(), e);
        }
    }
}

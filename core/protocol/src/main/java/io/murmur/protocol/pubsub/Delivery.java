package io.murmur.protocol.pubsub;

import io.murmur.protocol.schema.Wire.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message or a gap for some subscriptions of one client. A gap means that they may have missed messages.
 *
 * @param subscriptions at most {@link ChannelFilter#MAX_COUNT} subscription ids
 * @param message null for a gap
 * @param origin null unless a Java client has published the message
 */
public record Delivery(
        @Size(ChannelFilter.MAX_COUNT) List<Long> subscriptions,
        @Nullable TopicMessage message,
        @Nullable MessageOrigin origin) {

    /** Creates a gap for some subscriptions. */
    public static Delivery gap(List<Long> subscriptions) {
        return new Delivery(subscriptions, null, null);
    }
}

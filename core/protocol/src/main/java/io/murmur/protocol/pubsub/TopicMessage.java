package io.murmur.protocol.pubsub;

import io.murmur.model.Limits;
import io.murmur.protocol.schema.Wire.Max;

/**
 * A message on a channel. The arrays must not be modified.
 *
 * @param isSharded whether the channel is a shard channel, as used by {@code SPUBLISH}
 */
public record TopicMessage(
        boolean isSharded,
        @Max(TopicMessage.MAX_CHANNEL_BYTES) byte[] channel,
        @Max(Limits.VALUE_CEILING_BYTES) byte[] content) {

    /** The longest channel name. The channel of a keyspace notification contains a key and may contain a field name. */
    public static final int MAX_CHANNEL_BYTES = 1 << 20;

    private static final int OVERHEAD_BYTES = 192;

    /** Returns the approximate size of a queued message in memory, in bytes. It exceeds the size on the wire. */
    public long size() {
        return (long) OVERHEAD_BYTES + channel.length + content.length;
    }
}

package io.murmur.cluster.message;

import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.protocol.schema.Wire.Max;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A pub/sub message or keyspace notification. It is sent between nodes in a {@link PubSubMessage.Data}.
 *
 * @param cache the cache of a keyspace notification, or empty for a message to subscribers of all caches
 * @param source the cache that stores the key, which a subscriber must be allowed to read; empty if {@code cache} is
 * @param isSharded whether it was published by SPUBLISH, which has a separate channel namespace
 * @param channel the channel name; must not be modified
 * @param content the payload; must not be modified
 * @param origin null unless a Java client has published it, or has made the write that it reports
 */
public record Publication(
        @Max(CacheSettings.MAX_NAME_LENGTH) String cache,
        @Max(CacheSettings.MAX_NAME_LENGTH) String source,
        boolean isSharded,
        @Max(TopicMessage.MAX_CHANNEL_BYTES) byte[] channel,
        @Max(Limits.VALUE_CEILING_BYTES) byte[] content,
        @Nullable MessageOrigin origin) {

    private static final int OVERHEAD_BYTES = 128;

    /** Creates a message without an origin. */
    public Publication(String cache, String source, boolean isSharded, byte[] channel, byte[] content) {
        this(cache, source, isSharded, channel, content, null);
    }

    /** Creates a message for subscribers of all caches. */
    public Publication(boolean isSharded, byte[] channel, byte[] content) {
        this("", "", isSharded, channel, content);
    }

    /** Returns a copy with an origin. */
    public Publication withOrigin(MessageOrigin newOrigin) {
        return new Publication(cache, source, isSharded, channel, content, newOrigin);
    }

    /** Returns whether the channel or the content is too long to be sent to other nodes. */
    public boolean isTooLong() {
        return channel.length > TopicMessage.MAX_CHANNEL_BYTES || content.length > Limits.VALUE_CEILING_BYTES;
    }

    /**
     * Returns the approximate size in memory, in bytes. It defines the offsets of a stream, so all nodes must compute
     * the same.
     */
    public long size() {
        return (long) OVERHEAD_BYTES + channel.length + content.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Publication that
                && cache.equals(that.cache)
                && source.equals(that.source)
                && isSharded == that.isSharded
                && Objects.equals(origin, that.origin)
                && Arrays.equals(channel, that.channel)
                && Arrays.equals(content, that.content);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(channel) + Arrays.hashCode(content);
    }
}

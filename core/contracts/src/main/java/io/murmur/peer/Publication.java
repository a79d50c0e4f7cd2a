package io.murmur.peer;

import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.model.MessageStamps;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.Arrays;
import java.util.List;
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
 * @param position null if the message waits for no other
 */
public record Publication(
        @Max(CacheSettings.MAX_NAME_LENGTH) String cache,
        @Max(CacheSettings.MAX_NAME_LENGTH) String source,
        boolean isSharded,
        @Max(TopicMessage.MAX_CHANNEL_BYTES) byte[] channel,
        @Max(Limits.VALUE_CEILING_BYTES) byte[] content,
        @Nullable MessageOrigin origin,
        @Nullable Position position) {

    /**
     * The place of a message in the order of commits.
     *
     * @param stamp the {@linkplain MessageStamps stamp} of its commit, or else the latest stamp of its node
     * @param predecessors the stamps of the commits whose messages must be delivered first; all are lower, and 0 stands
     *     for none
     * @param isLast whether this is the last message of its commit
     */
    public record Position(long stamp, @Size(1 << 20) List<Long> predecessors, boolean isLast) {}

    private static final int OVERHEAD_BYTES = 128;

    /** Creates a message without an origin. */
    public Publication(String cache, String source, boolean isSharded, byte[] channel, byte[] content) {
        this(cache, source, isSharded, channel, content, null, null);
    }

    /** Creates a message for subscribers of all caches. */
    public Publication(boolean isSharded, byte[] channel, byte[] content) {
        this("", "", isSharded, channel, content);
    }

    /** Returns a copy with an origin. */
    public Publication withOrigin(MessageOrigin newOrigin) {
        return new Publication(cache, source, isSharded, channel, content, newOrigin, position);
    }

    /** Returns a copy with a position. */
    public Publication at(Position newPosition) {
        return new Publication(cache, source, isSharded, channel, content, origin, newPosition);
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
        long stamps = position == null ? 0 : position.predecessors().size();
        return OVERHEAD_BYTES + stamps * Long.BYTES + channel.length + content.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Publication that
                && cache.equals(that.cache)
                && source.equals(that.source)
                && isSharded == that.isSharded
                && Objects.equals(origin, that.origin)
                && Objects.equals(position, that.position)
                && Arrays.equals(channel, that.channel)
                && Arrays.equals(content, that.content);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(channel) + Arrays.hashCode(content);
    }
}

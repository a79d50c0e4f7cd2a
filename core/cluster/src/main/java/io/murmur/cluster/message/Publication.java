package io.murmur.cluster.message;

import java.util.Arrays;

/**
 * Message that a client has published on a channel, from the node that it has told to all others. Nobody answers; when it is lost, so it is to whoever listens there.
 *
 * @param id 0
 * @param cache that its listeners are in, when it is about a key; empty when it is for all
 * @param isSharded whether it was published by SPUBLISH, which has channels of its own
 * @param channel not to be changed
 * @param content not to be changed
 */
public record Publication(long id, String cache, boolean isSharded, byte[] channel, byte[] content)
        implements PeerMessage {

    /** For all. */
    public Publication(boolean isSharded, byte[] channel, byte[] content) {
        this(0, "", isSharded, channel, content);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Publication that
                && id == that.id
                && cache.equals(that.cache)
                && isSharded == that.isSharded
                && Arrays.equals(channel, that.channel)
                && Arrays.equals(content, that.content);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(channel) + Arrays.hashCode(content);
    }
}

package io.murmur.protocol.pubsub;

import io.murmur.model.Glob;
import io.murmur.model.Units;

/**
 * Selects the messages of one subscription.
 *
 * @param id identifies the subscription among those of its client
 * @param name the channel or pattern; must not be modified
 * @param cache the cache whose keyspace notifications match; empty for those that a new Redis connection receives
 * @param isResumed whether the subscription was active in an earlier session, and may therefore have missed messages
 */
public record ChannelFilter(long id, Kind kind, byte[] name, String cache, boolean isResumed) {

    /** Maximum number of subscriptions of one client. Long names lower it; see {@link #MAX_TOTAL_BYTES}. */
    public static final int MAX_COUNT = 1 << 17;

    private static final int OVERHEAD_BYTES = 512;

    /** Maximum total {@link #size} of the subscriptions of one client. */
    public static final long MAX_TOTAL_BYTES = (long) MAX_COUNT * OVERHEAD_BYTES;

    /** The error message for a subscription beyond {@link #MAX_TOTAL_BYTES}. */
    public static final String TOO_MANY = "the subscriptions of one client may use " + Units.bytes(MAX_TOTAL_BYTES)
            + " on a node, which is enough for about 100,000; close unused ones, or subscribe to a pattern";

    /** The meaning of a filter's name. The position is the wire code, so only append constants. */
    public enum Kind {
        CHANNEL,
        PATTERN,
        SHARDED;

        /** Returns the maximum length of a name, in bytes. */
        public int maxNameBytes() {
            return this == PATTERN ? Glob.MAX_BYTES : TopicMessage.MAX_CHANNEL_BYTES;
        }
    }

    /** Returns a copy for later sessions. */
    public ChannelFilter resumed() {
        return new ChannelFilter(id, kind, name, cache, true);
    }

    /** Returns the approximate memory that a node needs for the subscription, in bytes. */
    public long size() {
        return OVERHEAD_BYTES + 2L * name.length;
    }
}

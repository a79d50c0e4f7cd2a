package io.murmur.redis.pubsub;

/**
 * Difference that a command has made to a field of a hash, or to a member of a set.
 *
 * @param name of the field, or the member itself
 */
public record PartChange(Kind kind, byte[] name) {

    /** What has become of a part. */
    public enum Kind {
        WRITTEN,
        REMOVED,
        /** It is to expire, or at another time. */
        TIMED,
        /** It is to expire no more. */
        KEPT,
        /** It had expired, and is there no more. */
        EXPIRED
    }
}

package io.murmur.redis.rdb;

import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import java.util.List;

/** A Redis value as read from or written to RDB data. Arrays are not copied and must not be modified. */
public sealed interface RedisValue {

    /** A string. */
    record Text(byte[] bytes) implements RedisValue {}

    /** A list. */
    record Elements(List<byte[]> elements) implements RedisValue {}

    /** A set. */
    record Members(List<Member> members) implements RedisValue {}

    /**
     * A member of a set.
     *
     * @param expiresAtMillis milliseconds since the Unix epoch, or {@link Field#NEVER}
     */
    record Member(byte[] member, long expiresAtMillis) {}

    /** A sorted set. */
    record SortedMembers(List<ScoredMember> members) implements RedisValue {}

    /** A member of a sorted set, and its score, which is a number or an infinity. */
    record ScoredMember(byte[] member, double score) {}

    /** A stream, with its entries in the order of their IDs. */
    record Stream(List<StreamEntry> entries, StreamHistory history, List<Group> groups) implements RedisValue {}

    /** A consumer group of a stream, with its pending entries in the order of their IDs. */
    record Group(
            byte[] name,
            StreamId lastDelivered,
            long entriesRead,
            List<GroupConsumer> consumers,
            List<PendingEntry> pending) {}

    /** A hash. */
    record Fields(List<Field> fields) implements RedisValue {}

    /**
     * A field of a hash.
     *
     * @param expiresAtMillis since the Unix epoch; {@link #NEVER} for no expiry
     */
    record Field(byte[] name, byte[] value, long expiresAtMillis) {

        /** The expiry time that means no expiry. */
        public static final long NEVER = Long.MAX_VALUE;
    }
}

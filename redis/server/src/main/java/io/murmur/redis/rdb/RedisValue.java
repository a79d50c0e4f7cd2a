package io.murmur.redis.rdb;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.model.Cell;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A Redis value as read from or written to RDB data. Arrays are not copied and must not be modified. */
public sealed interface RedisValue {

    /** Returns whether this is a list, set, sorted set or hash without elements. Servers skip these in an RDB file. */
    default boolean isEmptyCollection() {
        return switch (this) {
            case Elements list -> list.elements().isEmpty();
            case Members set -> set.members().isEmpty();
            case SortedMembers set -> set.members().isEmpty();
            case Fields hash -> hash.fields().isEmpty();
            default -> false;
        };
    }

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
            List<PendingEntry> pending) {

        /**
         * Returns an equivalent group in which the released entries are numbered from 0, and {@link
         * ConsumerGroup#RELEASED} is listed, as the last consumer, only if it has entries.
         */
        public Group normalized() {
            List<PendingEntry> released = pending.stream()
                    .filter(PendingEntry::isReleased)
                    .sorted(Comparator.comparingLong(PendingEntry::deliveredMillis))
                    .toList();
            List<GroupConsumer> owners = new ArrayList<>(consumers);
            owners.removeIf(consumer -> ConsumerGroup.isReleased(consumer.name()));
            if (released.isEmpty()) {
                return new Group(name, lastDelivered, entriesRead, owners, pending);
            }
            byte[] owner = released.getFirst().consumer();
            owners.add(new GroupConsumer(owner, released.size(), GroupConsumer.NEVER_ACTIVE));
            List<PendingEntry> entries = new ArrayList<>(pending);
            entries.removeIf(PendingEntry::isReleased);
            for (int rank = 0; rank < released.size(); rank++) {
                PendingEntry entry = released.get(rank);
                entries.add(new PendingEntry(entry.id(), owner, rank, entry.deliveryCount()));
            }
            entries.sort(Comparator.comparing(PendingEntry::id));
            return new Group(name, lastDelivered, entriesRead, owners, entries);
        }
    }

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

        /** The latest expiry time that Redis accepts for a field. Valkey has no limit. */
        public static final long MAX_EXPIRY_OF_REDIS = (1L << 48) - 1;

        /** Converts an expiry time that a server has stored, so that its largest one does not become {@link #NEVER}. */
        public static long expiryAt(long unixMillis) {
            return Math.min(unixMillis, Cell.LATEST_EXPIRY);
        }

        /** Converts an expiry time for a server. This is the inverse of {@link #expiryAt}. */
        public static long unixMillisOf(long expiresAtMillis) {
            return expiresAtMillis == Cell.LATEST_EXPIRY ? Long.MAX_VALUE : expiresAtMillis;
        }
    }
}

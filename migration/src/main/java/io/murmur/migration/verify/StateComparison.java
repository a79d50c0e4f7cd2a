package io.murmur.migration.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterables;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.model.NameFormat;
import io.murmur.redis.rdb.RedisValue;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Describes how two states of a key differ. The descriptions name fields and members, but contain no values.
 *
 * <p>These differences are ignored:
 *
 * <ul>
 *   <li>the order in sets and hashes, the sign of a score of zero, and the cached cardinality of a HyperLogLog;
 *   <li>keys, fields and members that one side lacks, and that may have expired there;
 *   <li>what Redis does not send to its replicas: delivery counts and times, the times of consumers, consumers without
 *       pending entries, and (before Redis 7.4) the number of entries that a group has read.
 * </ul>
 *
 * @param origin the name of the side whose states are expected
 * @param replica the name of the other side
 * @param expiredUpToMillis the latest expiry time that may have passed on either side
 */
record StateComparison(String origin, String replica, long expiredUpToMillis) {
    private static final byte[] HYPERLOGLOG_MAGIC = "HYLL".getBytes(UTF_8);
    private static final int CARDINALITY_START = 8;
    private static final int CARDINALITY_END = 16;

    /** Returns the first difference, or null if there is none. */
    @Nullable
    String difference(RedisKeyState expected, RedisKeyState actual) {
        RedisValue left = expected.value();
        RedisValue right = actual.value();
        if (left == null || right == null) {
            return mayBeAbsent(expected) && mayBeAbsent(actual) ? null : "the key" + onlyIn(left != null);
        }
        String difference = values(left, right);
        return difference != null ? difference : expiry(expected.expiresAtMillis(), actual.expiresAtMillis());
    }

    private boolean mayBeAbsent(RedisKeyState state) {
        RedisValue value = state.value();
        return value == null
                || hasExpired(state.expiresAtMillis())
                || (value instanceof RedisValue.Fields hash
                        && hash.fields().stream().allMatch(field -> hasExpired(field.expiresAtMillis())))
                || (value instanceof RedisValue.Members set
                        && set.members().stream().allMatch(member -> hasExpired(member.expiresAtMillis())));
    }

    private boolean hasExpired(long expiresAtMillis) {
        return expiresAtMillis <= expiredUpToMillis;
    }

    private @Nullable String values(RedisValue expected, RedisValue actual) {
        if (expected.getClass() != actual.getClass()) {
            return unequal("the type", type(expected), type(actual));
        }
        return switch (expected) {
            case RedisValue.Text text -> strings(text.bytes(), ((RedisValue.Text) actual).bytes());
            case RedisValue.Elements list -> lists(list.elements(), ((RedisValue.Elements) actual).elements());
            case RedisValue.Members set ->
                byName(
                        "member",
                        set.members(),
                        ((RedisValue.Members) actual).members(),
                        RedisValue.Member::member,
                        member -> hasExpired(member.expiresAtMillis()),
                        (left, right) -> expiry(left.expiresAtMillis(), right.expiresAtMillis()));
            case RedisValue.SortedMembers sorted ->
                byName(
                        "member",
                        sorted.members(),
                        ((RedisValue.SortedMembers) actual).members(),
                        RedisValue.ScoredMember::member,
                        member -> false,
                        (left, right) -> left.score() == right.score()
                                ? null
                                : unequal("the score", left.score(), right.score()));
            case RedisValue.Fields hash ->
                byName(
                        "field",
                        hash.fields(),
                        ((RedisValue.Fields) actual).fields(),
                        RedisValue.Field::name,
                        field -> hasExpired(field.expiresAtMillis()),
                        (left, right) -> Arrays.equals(left.value(), right.value())
                                ? expiry(left.expiresAtMillis(), right.expiresAtMillis())
                                : "the value differs");
            case RedisValue.Stream stream -> streams(stream, (RedisValue.Stream) actual);
        };
    }

    private static String type(RedisValue value) {
        return switch (value) {
            case RedisValue.Text ignored -> "string";
            case RedisValue.Elements ignored -> "list";
            case RedisValue.Members ignored -> "set";
            case RedisValue.SortedMembers ignored -> "zset";
            case RedisValue.Fields ignored -> "hash";
            case RedisValue.Stream ignored -> "stream";
        };
    }

    private @Nullable String strings(byte[] expected, byte[] actual) {
        if (expected.length != actual.length) {
            return unequal("the length", expected.length, actual.length);
        }
        int offset = Arrays.mismatch(withoutCardinality(expected), withoutCardinality(actual));
        return offset < 0 ? null : "the value differs at byte " + offset;
    }

    private static byte[] withoutCardinality(byte[] string) {
        if (string.length < CARDINALITY_END || Arrays.mismatch(string, HYPERLOGLOG_MAGIC) != HYPERLOGLOG_MAGIC.length) {
            return string;
        }
        byte[] copy = string.clone();
        Arrays.fill(copy, CARDINALITY_START, CARDINALITY_END, (byte) 0);
        return copy;
    }

    private @Nullable String lists(List<byte[]> expected, List<byte[]> actual) {
        return inOrder(
                "the length",
                expected,
                actual,
                (left, right) -> Arrays.equals(left, right) ? null : "the value differs");
    }

    private @Nullable String streams(RedisValue.Stream expected, RedisValue.Stream actual) {
        String entries = inOrder("the length", expected.entries(), actual.entries(), (left, right) -> {
            if (!left.id().equals(right.id())) {
                return unequal("the ID", left.id(), right.id());
            }
            return lists(left.fields(), right.fields()) == null ? null : "the fields of " + left.id() + " differ";
        });
        StreamHistory left = expected.history();
        StreamHistory right = actual.history();
        return first(
                entries,
                unequal("the last ID", left.lastId(), right.lastId()),
                unequal("the greatest deleted ID", left.maxDeletedId(), right.maxDeletedId()),
                unequal("the number of added entries", left.entriesAdded(), right.entriesAdded()),
                byName(
                        "group",
                        expected.groups(),
                        actual.groups(),
                        RedisValue.Group::name,
                        group -> false,
                        this::groups));
    }

    private @Nullable String groups(RedisValue.Group expected, RedisValue.Group actual) {
        // A consumer with pending entries is compared as their owner.
        Set<ByteBuffer> known = new HashSet<>();
        expected.consumers().forEach(consumer -> known.add(ByteBuffer.wrap(consumer.name())));
        return first(
                unequal("the last delivered ID", expected.lastDelivered(), actual.lastDelivered()),
                inOrder(
                        "the number of pending entries",
                        expected.pending(),
                        actual.pending(),
                        (left, right) -> first(
                                unequal("the pending ID", left.id(), right.id()),
                                Arrays.equals(left.consumer(), right.consumer())
                                        ? null
                                        : "the consumer of " + left.id() + " differs")),
                actual.consumers().stream()
                        .filter(consumer -> !known.contains(ByteBuffer.wrap(consumer.name())))
                        .map(consumer -> "consumer " + NameFormat.quote(consumer.name()) + onlyIn(false))
                        .findFirst()
                        .orElse(null));
    }

    private <T> @Nullable String inOrder(
            String size, List<T> expected, List<T> actual, BiFunction<T, T, @Nullable String> compare) {
        if (expected.size() != actual.size()) {
            return unequal(size, expected.size(), actual.size());
        }
        for (int i = 0; i < expected.size(); i++) {
            String difference = compare.apply(expected.get(i), actual.get(i));
            if (difference != null) {
                return "at index " + i + ", " + difference;
            }
        }
        return null;
    }

    /** Compares the elements that have the same name, and looks for those that only one side has. */
    private <T> @Nullable String byName(
            String noun,
            List<T> expected,
            List<T> actual,
            Function<T, byte[]> name,
            Predicate<T> mayBeAbsent,
            BiFunction<T, T, @Nullable String> compare) {
        Comparator<T> order = Comparator.comparing(name, Arrays::compareUnsigned);
        List<T> left = expected.stream().sorted(order).toList();
        List<T> right = actual.stream().sorted(order).toList();
        int i = 0;
        int j = 0;
        while (i < left.size() || j < right.size()) {
            int sign = i == left.size() ? 1 : j == right.size() ? -1 : order.compare(left.get(i), right.get(j));
            T element = sign <= 0 ? left.get(i++) : right.get(j++);
            if (sign == 0) {
                String difference = compare.apply(element, right.get(j++));
                if (difference != null) {
                    return noun + " " + NameFormat.quote(name.apply(element)) + ": " + difference;
                }
            } else if (!mayBeAbsent.test(element)) {
                return noun + " " + NameFormat.quote(name.apply(element)) + onlyIn(sign < 0);
            }
        }
        return null;
    }

    private @Nullable String expiry(long expected, long actual) {
        return expected == actual ? null : unequal("the expiry time", time(expected), time(actual));
    }

    private static Object time(long millis) {
        return millis == RedisValue.Field.NEVER ? "not set" : Instant.ofEpochMilli(millis);
    }

    private @Nullable String unequal(String subject, Object expected, Object actual) {
        return expected.equals(actual)
                ? null
                : subject + " is " + expected + " in " + origin + ", but " + actual + " in " + replica;
    }

    private String onlyIn(boolean isInOrigin) {
        return " exists only in " + (isInOrigin ? origin : replica);
    }

    private static @Nullable String first(@Nullable String... differences) {
        return Iterables.find(Arrays.asList(differences), Objects::nonNull, null);
    }
}

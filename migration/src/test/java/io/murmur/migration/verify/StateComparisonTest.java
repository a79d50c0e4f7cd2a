package io.murmur.migration.verify;

import static io.murmur.redis.rdb.RedisValue.Field.NEVER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.redis.rdb.RedisValue;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class StateComparisonTest {
    private static final DatabaseKey KEY = new DatabaseKey(0, bytes("key"));
    private static final long PASSED = 1_000;
    private static final long FUTURE = PASSED + 1;
    private static final RedisKeyState ABSENT = RedisKeyState.absent(KEY);
    private static final StreamHistory HISTORY = new StreamHistory(id(2), id(0), 2);

    private final StateComparison comparison = new StateComparison("Redis", "Murmur", PASSED);

    static Stream<Arguments> differences() {
        return Stream.of(
                arguments(text("a", FUTURE), ABSENT, "the key exists only in Redis"),
                arguments(text("a"), list("a"), "the type is string in Redis, but list in Murmur"),
                arguments(text("a"), text("ab"), "the length is 1 in Redis, but 2 in Murmur"),
                arguments(text("HULL0000_0000000"), text("HULL000000000000"), "the value differs at byte 8"),
                arguments(text("HYLL000000000000a"), text("HYLL000000000000b"), "the value differs at byte 16"),
                arguments(text("a", FUTURE), text("a", FUTURE + 1), "01.001Z in Redis, but 1970-01-01T00:00:01.002Z"),
                arguments(text("a", PASSED), text("a"), "but not set in Murmur"),
                arguments(list("a", "b"), list("b", "a"), "at index 0, the value differs"),
                arguments(list("a"), list("a", "a"), "the length is 1"),
                arguments(set(NEVER, "a", "b"), set(NEVER, "a"), "member 'b' exists only in Redis"),
                arguments(set(NEVER, "b"), set(NEVER, "a", "b"), "member 'a' exists only in Murmur"),
                arguments(set(FUTURE, "a"), set(NEVER, "a"), "member 'a': the expiry time"),
                arguments(zset("a", 1), zset("a", Math.nextUp(1.0)), "member 'a': the score is 1.0 in Redis"),
                arguments(zset("a", 1), zset("b", 1), "member 'a' exists only in Redis"),
                arguments(hash(field("a", "1", NEVER)), hash(field("a", "2", NEVER)), "field 'a': the value differs"),
                arguments(hash(field("a", "1", FUTURE)), hash(field("a", "1", NEVER)), "field 'a': the expiry time"),
                arguments(hash(field("a", "1", PASSED), field("b", "1", FUTURE)), ABSENT, "the key exists only"),
                arguments(stream(1, "v", HISTORY), stream(2, "v", HISTORY), "the ID is 1-0 in Redis, but 2-0"),
                arguments(stream(1, "v", HISTORY), stream(1, "w", HISTORY), "the fields of 1-0 differ"),
                arguments(groups(), stream(1, "v", new StreamHistory(id(3), id(0), 2)), "the last ID"),
                arguments(groups(), stream(1, "v", new StreamHistory(id(2), id(2), 2)), "the greatest deleted ID"),
                arguments(groups(), stream(1, "v", new StreamHistory(id(2), id(0), 3)), "the number of added entries"),
                arguments(groups(group(1, 0, "c")), groups(), "group 'g' exists only in Redis"),
                arguments(groups(group(1, 0, "c")), groups(group(2, 0, "c")), "group 'g': the last delivered ID"),
                arguments(groups(group(1, 0, "c", 1)), groups(group(1, 0, "c")), "the number of pending entries"),
                arguments(groups(group(1, 0, "c", 1)), groups(group(1, 0, "c", 2)), "the pending ID"),
                arguments(groups(group(1, 0, "c", 1)), groups(group(1, 0, "d", 1)), "the consumer of 1-0 differs"),
                arguments(groups(group(1, 0, "c")), groups(group(1, 0, "d")), "consumer 'd' exists only in Murmur"));
    }

    @ParameterizedTest(name = "{2}")
    @MethodSource
    void differences(RedisKeyState expected, RedisKeyState actual, String description) {
        assertThat(comparison.difference(expected, actual)).contains(description);
        assertThat(comparison.difference(actual, expected)).isNotNull();
        assertThat(comparison.difference(expected, expected)).isNull();
    }

    static Stream<Arguments> ignores() {
        return Stream.of(
                arguments("the order of members", set(NEVER, "a", "b"), set(NEVER, "b", "a")),
                arguments("the sign of zero", zset("a", -0.0), zset("a", 0.0)),
                arguments("a cached cardinality", text("HYLL000012345678a"), text("HYLL000087654321a")),
                arguments("an expired key", text("a", PASSED), ABSENT),
                arguments("a set of expired members", set(PASSED, "a"), ABSENT),
                arguments("a hash of expired fields", hash(field("a", "1", PASSED)), ABSENT),
                arguments(
                        "an expired field",
                        hash(field("b", "1", NEVER), field("a", "1", PASSED)),
                        hash(field("b", "1", NEVER))),
                arguments("counts and times of deliveries", groups(group(1, 5, "c", 1)), groups(group(1, 6, "c", 1))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void ignores(String description, RedisKeyState one, RedisKeyState other) {
        assertThat(comparison.difference(one, other)).as(description).isNull();
        assertThat(comparison.difference(other, one)).as(description).isNull();
    }

    @Test
    void ignoresIdleConsumerThatWasNotReplicated() {
        RedisValue.Group withoutConsumers = new RedisValue.Group(bytes("g"), id(1), 0, List.of(), List.of());

        assertThat(comparison.difference(groups(group(1, 0, "c")), groups(withoutConsumers)))
                .isNull();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static StreamId id(long millis) {
        return new StreamId(millis, 0);
    }

    private static RedisKeyState state(RedisValue value) {
        return new RedisKeyState(KEY, value, NEVER);
    }

    private static RedisKeyState text(String value) {
        return text(value, NEVER);
    }

    private static RedisKeyState text(String value, long expiresAtMillis) {
        return new RedisKeyState(KEY, new RedisValue.Text(bytes(value)), expiresAtMillis);
    }

    private static RedisKeyState list(String... elements) {
        return state(new RedisValue.Elements(
                Stream.of(elements).map(StateComparisonTest::bytes).toList()));
    }

    private static RedisKeyState set(long expiresAtMillis, String... members) {
        return state(new RedisValue.Members(Stream.of(members)
                .map(member -> new RedisValue.Member(bytes(member), expiresAtMillis))
                .toList()));
    }

    private static RedisKeyState zset(String member, double score) {
        return state(new RedisValue.SortedMembers(List.of(new RedisValue.ScoredMember(bytes(member), score))));
    }

    private static RedisValue.Field field(String name, String value, long expiresAtMillis) {
        return new RedisValue.Field(bytes(name), bytes(value), expiresAtMillis);
    }

    private static RedisKeyState hash(RedisValue.Field... fields) {
        return state(new RedisValue.Fields(List.of(fields)));
    }

    private static RedisKeyState stream(long entry, String value, StreamHistory history, RedisValue.Group... groups) {
        return state(new RedisValue.Stream(
                List.of(new StreamEntry(id(entry), List.of(bytes("f"), bytes(value)))), history, List.of(groups)));
    }

    private static RedisKeyState groups(RedisValue.Group... groups) {
        return stream(1, "v", HISTORY, groups);
    }

    /** Returns a group whose counts and times all have the value {@code activity}. */
    private static RedisValue.Group group(long lastDelivered, long activity, String consumer, long... pending) {
        return new RedisValue.Group(
                bytes("g"),
                id(lastDelivered),
                activity,
                List.of(new GroupConsumer(bytes(consumer), activity, activity)),
                Arrays.stream(pending)
                        .mapToObj(entry -> new PendingEntry(id(entry), bytes(consumer), activity, activity))
                        .toList());
    }
}

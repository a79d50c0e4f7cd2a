package io.murmur.migration.data;

import io.murmur.redis.rdb.RedisValue;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The value and expiry time of a key at one moment.
 *
 * @param value null if the key is absent
 * @param expiresAtMillis milliseconds since the Unix epoch, or {@link RedisValue.Field#NEVER}
 */
public record RedisKeyState(DatabaseKey key, @Nullable RedisValue value, long expiresAtMillis) {
    private static final long ELEMENT_OVERHEAD_BYTES = 48;

    /** Returns the state of a key that does not exist. */
    public static RedisKeyState absent(DatabaseKey key) {
        return new RedisKeyState(key, null, RedisValue.Field.NEVER);
    }

    /** Returns the approximate heap usage of the value, in bytes. Takes time proportional to its elements. */
    public long estimateBytes() {
        return switch (value) {
            case null -> 0;
            case RedisValue.Text text -> text.bytes().length;
            case RedisValue.Elements list -> sum(list.elements(), element -> element.length);
            case RedisValue.Members set -> sum(set.members(), member -> member.member().length);
            case RedisValue.SortedMembers set -> sum(set.members(), member -> member.member().length);
            case RedisValue.Fields hash ->
                sum(hash.fields(), field -> (long) field.name().length + field.value().length);
            case RedisValue.Stream stream -> sum(stream.entries(), entry -> sum(entry.fields(), field -> field.length));
        };
    }

    private static <T> long sum(List<T> elements, ToLongFunction<T> toBytes) {
        return elements.stream().mapToLong(toBytes).sum() + ELEMENT_OVERHEAD_BYTES * elements.size();
    }
}

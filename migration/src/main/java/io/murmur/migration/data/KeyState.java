package io.murmur.migration.data;

import io.murmur.redis.rdb.RedisValue;
import org.jspecify.annotations.Nullable;

/**
 * The value and expiry time of a key at one moment.
 *
 * @param value null if the key is absent
 * @param expiresAtMillis milliseconds since the Unix epoch, or {@link RedisValue.Field#NEVER}
 */
public record KeyState(DatabaseKey key, @Nullable RedisValue value, long expiresAtMillis) {
    /** Returns the state of a key that does not exist. */
    public static KeyState absent(DatabaseKey key) {
        return new KeyState(key, null, RedisValue.Field.NEVER);
    }
}

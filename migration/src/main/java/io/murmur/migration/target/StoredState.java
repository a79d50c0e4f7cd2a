package io.murmur.migration.target;

import io.murmur.datatypes.collection.ExpiringValue;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyState;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.value.RdbValueConverter;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of a key as Murmur stores it. For a large value, this is only the root of its pages.
 *
 * @param value null if Redis clients see the key as absent
 * @param expiresAtMillis the time at which the key or its last field expires, or {@link Cell#NEVER}
 */
public record StoredState(DatabaseKey key, @Nullable TypedValue value, long expiresAtMillis) {
    /** Returns the state for a result of the Java client. */
    public static StoredState of(DatabaseKey key, @Nullable TypedValue value, Optional<Instant> expiresAt) {
        return value == null || value.isPlaceholder()
                ? absent(key)
                : new StoredState(
                        key, value, expiresAt.map(Instant::toEpochMilli).orElse(Cell.NEVER));
    }

    /** Returns the state of a key that does not exist. */
    public static StoredState absent(DatabaseKey key) {
        return new StoredState(key, null, Cell.NEVER);
    }

    /**
     * Converts this state, omitting what has expired.
     *
     * @param pages has all pages of the value that are not inline
     */
    public KeyState toRedis(PageContext pages, long nowMillis) {
        if (value == null || expiresAtMillis <= nowMillis) {
            return KeyState.absent(key);
        }
        Cell.Live cell = new Cell.Live(Version.ZERO, expiresAtMillis, value);
        RedisValue converted = RdbValueConverter.toRedis(cell, nowMillis, pages);
        return new KeyState(key, converted, ExpiringValue.keyExpiresAtMillis(cell));
    }
}

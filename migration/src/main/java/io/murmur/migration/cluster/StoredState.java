package io.murmur.migration.cluster;

import io.murmur.client.ChangeEvent;
import io.murmur.client.EntryVersion;
import io.murmur.client.ReadResult;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.redis.value.RdbValueConverter;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of a key as Murmur stores it. For a large value, this is only the root of its pages.
 *
 * @param value null if Redis clients see the key as absent
 * @param expiresAtMillis the time at which the key or its last field expires, or {@link Cell#NEVER}
 * @param writtenAtMillis the time of the value's or the deletion's version, or 0 if it is unknown
 */
public record StoredState(DatabaseKey key, @Nullable TypedValue value, long expiresAtMillis, long writtenAtMillis) {
    static StoredState of(DatabaseKey key, ReadResult<TypedValue> read) {
        return of(key, read.value(), read.expiresAt(), read.version());
    }

    /** Returns the state in an event of a change feed. */
    public static StoredState of(DatabaseKey key, ChangeEvent.Put<byte[], TypedValue> put) {
        return of(key, Optional.of(put.value()), put.expiresAt(), Optional.of(put.version()));
    }

    private static StoredState of(
            DatabaseKey key, Optional<TypedValue> value, Optional<Instant> expiresAt, Optional<EntryVersion> version) {
        return new StoredState(
                key,
                value.filter(stored -> !stored.isPlaceholder()).orElse(null),
                expiresAt.map(Instant::toEpochMilli).orElse(Cell.NEVER),
                version.map(known -> known.writtenAt().toEpochMilli()).orElse(0L));
    }

    /** Returns the state of a key that does not exist. */
    public static StoredState absent(DatabaseKey key) {
        return new StoredState(key, null, Cell.NEVER, 0);
    }

    /** Returns the size of the value with all its pages, and with the zeros that a large string does not store. */
    public long totalBytes() {
        if (value == null) {
            return 0;
        }
        return value.isPagedString() ? StringValue.lengthOf(value) : value.totalBytes();
    }

    /** Returns the expiry time of the key itself, regardless of its fields. */
    public long keyExpiresAtMillis() {
        return value == null ? Cell.NEVER : ExpiringValue.keyExpiresAtMillis(cell(value));
    }

    private Cell.Live cell(TypedValue stored) {
        return new Cell.Live(Version.ZERO, expiresAtMillis, stored);
    }

    /**
     * Converts this state, omitting what has expired.
     *
     * @param pages has all pages of the value that are not inline
     */
    public RedisKeyState toRedis(PageContext pages, long nowMillis) {
        if (value == null || expiresAtMillis <= nowMillis) {
            return RedisKeyState.absent(key);
        }
        return new RedisKeyState(key, RdbValueConverter.toRedis(cell(value), nowMillis, pages), keyExpiresAtMillis());
    }
}

package io.murmur.redis.command.data;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.ExpiringValue;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Determines when a written value expires. */
sealed interface Expiry {
    Expiry NEVER = new At(Cell.NEVER);

    /**
     * Returns the expiry time in milliseconds since the Unix epoch, or {@link Cell#NEVER}.
     *
     * @param current the key's current cell, or null if absent
     * @param nowMillis the current time, in milliseconds since the Unix epoch
     */
    long expiresAtMillis(Cell.@Nullable Live current, long nowMillis);

    /** Returns the cache's default TTL, for writes of strings that specify no expiry. */
    static Expiry of(CacheSettings cache) {
        return of(cache, TypedValue.Kind.STRING);
    }

    /** Returns the cache's default TTL for a kind of value. */
    static Expiry of(CacheSettings cache, TypedValue.Kind kind) {
        Duration timeToLive = cache.timeToLive(kind);
        return timeToLive == null ? NEVER : new In(timeToLive.toMillis());
    }

    /**
     * Returns a lifetime that ends at a Unix time given by a client, in milliseconds.
     *
     * @param leadMillis how far the cluster's clock is ahead of Unix time
     */
    static Expiry atUnixTime(long millis, long leadMillis) {
        return new At(Math.min(millis, Cell.LATEST_EXPIRY - leadMillis) + leadMillis);
    }

    /** Expires at a fixed time, or never if the time is {@link Cell#NEVER}. */
    record At(long millis) implements Expiry {
        @Override
        public long expiresAtMillis(Cell.@Nullable Live current, long nowMillis) {
            return millis;
        }
    }

    /** Expires a fixed duration after the write. */
    record In(long millis) implements Expiry {
        @Override
        public long expiresAtMillis(Cell.@Nullable Live current, long nowMillis) {
            return millis > Cell.NEVER - nowMillis ? Cell.NEVER : nowMillis + millis;
        }
    }

    /** Keeps the key's current expiry time, or uses {@code otherwise} if the key is absent. */
    record KeepTtl(Expiry otherwise) implements Expiry {
        @Override
        public long expiresAtMillis(Cell.@Nullable Live current, long nowMillis) {
            return current == null
                    ? otherwise.expiresAtMillis(null, nowMillis)
                    : ExpiringValue.keyExpiresAtMillis(current);
        }
    }
}

package io.murmur.redis.command.data;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.redis.value.ExpiringValue;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Lifetime of a value that is written. */
sealed interface Lifetime {

    /**
     * @param current what the key holds
     * @param nowMillis since the Unix epoch
     * @return as of a {@link Cell.Live}
     */
    long expiresAtMillis(Cell.@Nullable Live current, long nowMillis);

    /** As the cache says: of what is written without a word on it. */
    static Lifetime of(CacheSettings cache) {
        Duration timeToLive = cache.timeToLive();
        return timeToLive == null ? new At(Cell.NEVER) : new In(timeToLive.toMillis());
    }

    /** Returns the lifetime that ends at a time given by a client, converted to cluster time. */
    static Lifetime atUnixTime(long millis, long leadMillis) {
        return new At(Math.min(millis, Cell.NEVER - 1 - leadMillis) + leadMillis);
    }

    /** At this time, whenever it is written; {@link Cell#NEVER} for never. */
    record At(long millis) implements Lifetime {
        @Override
        public long expiresAtMillis(Cell.@Nullable Live current, long nowMillis) {
            return millis;
        }
    }

    /** So long after it is written. */
    record In(long millis) implements Lifetime {
        @Override
        public long expiresAtMillis(Cell.@Nullable Live current, long nowMillis) {
            return millis > Cell.NEVER - nowMillis ? Cell.NEVER : nowMillis + millis;
        }
    }

    /** When what it takes the place of would have; where there is nothing, otherwise. */
    record Kept(Lifetime otherwise) implements Lifetime {
        @Override
        public long expiresAtMillis(Cell.@Nullable Live current, long nowMillis) {
            return current == null
                    ? otherwise.expiresAtMillis(null, nowMillis)
                    : ExpiringValue.keyExpiresAtMillis(current);
        }
    }
}

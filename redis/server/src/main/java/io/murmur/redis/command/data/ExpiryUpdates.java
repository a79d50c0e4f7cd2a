package io.murmur.redis.command.data;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Pure functions that implement the effect of EXPIRE, PERSIST and related commands on a key. */
final class ExpiryUpdates {

    private ExpiryUpdates() {}

    /** The condition under which a new expiry time is applied. */
    enum Condition {
        /** Only if no expiry is set. */
        NX,
        /** Only if an expiry is set. */
        XX,
        /** Only if the new time is later. No expiry counts as infinitely late. */
        GT,
        /** Only if the new time is earlier. */
        LT;

        boolean isMetBy(long previousMillis, long nextMillis) {
            return switch (this) {
                case NX -> previousMillis == Cell.NEVER;
                case XX -> previousMillis != Cell.NEVER;
                case GT -> previousMillis != Cell.NEVER && nextMillis > previousMillis;
                case LT -> previousMillis == Cell.NEVER || nextMillis < previousMillis;
            };
        }
    }

    static UpdateFunction<Reply> expire(Expiry lifetime, Set<Condition> conditions) {
        return (current, now) -> {
            if (current == null) {
                return new Update.Keep<>(Reply.ZERO);
            }
            long previous = ExpiringValue.keyExpiresAtMillis(current);
            long next = lifetime.expiresAtMillis(current, now);
            for (Condition condition : conditions) {
                if (!condition.isMetBy(previous, next)) {
                    return new Update.Keep<>(Reply.ZERO);
                }
            }
            return put(current.value(), next, now, Reply.ONE);
        };
    }

    /** Stores a value of any type under a key with the given expiry time, or removes the key if it has expired. */
    static <R> Update<R> put(TypedValue value, long keyExpiresAtMillis, long nowMillis, R reply) {
        ExpiringValue stored = ExpiringValue.of(value, keyExpiresAtMillis);
        return StringUpdates.put(stored.value(), stored.expiresAtMillis(), nowMillis, reply);
    }

    static UpdateFunction<Reply> persist() {
        return (current, now) -> current == null || ExpiringValue.keyExpiresAtMillis(current) == Cell.NEVER
                ? new Update.Keep<>(Reply.ZERO)
                : put(current.value(), Cell.NEVER, now, Reply.ONE);
    }

    /** The reply formats of TTL, PTTL, EXPIRETIME and PEXPIRETIME. */
    enum TtlFormat {
        SECONDS_LEFT,
        MILLIS_LEFT,
        AT_SECOND,
        AT_MILLI;

        /**
         * Formats an expiry time as a reply.
         *
         * @param expiresAtMillis the expiry time, or null if the key or element does not exist
         */
        Reply of(@Nullable Long expiresAtMillis, Keyspace keyspace, long nowMillis) {
            if (expiresAtMillis == null) {
                return Reply.number(-2);
            }
            if (expiresAtMillis == Cell.NEVER) {
                return Reply.number(-1);
            }
            long left = Math.max(0, expiresAtMillis - nowMillis);
            long unixMillis =
                    expiresAtMillis == Cell.LATEST_EXPIRY ? Long.MAX_VALUE : expiresAtMillis - keyspace.leadMillis();
            return Reply.number(
                    switch (this) {
                        case SECONDS_LEFT -> (left + 500) / 1000;
                        case MILLIS_LEFT -> left;
                        case AT_SECOND -> unixMillis / 1000 + (unixMillis % 1000 + 500) / 1000;
                        case AT_MILLI -> unixMillis;
                    });
        }
    }
}

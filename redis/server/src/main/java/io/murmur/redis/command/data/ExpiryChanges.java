package io.murmur.redis.command.data;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.value.ExpiringValue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Functions that Redis' commands on expiry apply to a key. Pure. */
final class ExpiryChanges {

    private ExpiryChanges() {}

    /** When a new expiry is taken. */
    enum Condition {
        /** There is none yet. */
        NX,
        /** There is one. */
        XX,
        /** It is later; never is latest. */
        GT,
        /** It is earlier. */
        LT;

        boolean isMetBy(long formerMillis, long nextMillis) {
            return switch (this) {
                case NX -> formerMillis == Cell.NEVER;
                case XX -> formerMillis != Cell.NEVER;
                case GT -> formerMillis != Cell.NEVER && nextMillis > formerMillis;
                case LT -> formerMillis == Cell.NEVER || nextMillis < formerMillis;
            };
        }
    }

    static ChangeFunction<Reply> expire(Lifetime lifetime, Set<Condition> conditions) {
        return (current, now) -> {
            if (current == null) {
                return new Step.Keep<>(Reply.ZERO);
            }
            long former = ExpiringValue.keyExpiresAtMillis(current);
            long next = lifetime.expiresAtMillis(current, now);
            return conditions.stream().allMatch(condition -> condition.isMetBy(former, next))
                    ? put(current.value(), next, now, Reply.ONE)
                    : new Step.Keep<>(Reply.ZERO);
        };
    }

    /** Stores a value of any type under a key with the given expiry time, or removes the key if it has expired. */
    static <R> Step<R> put(byte[] value, long keyExpiresAtMillis, long nowMillis, R answer) {
        ExpiringValue stored = ExpiringValue.of(value, keyExpiresAtMillis);
        return StringChanges.put(stored.bytes(), stored.expiresAtMillis(), nowMillis, answer);
    }

    static ChangeFunction<Reply> persist() {
        return (current, now) -> current == null || ExpiringValue.keyExpiresAtMillis(current) == Cell.NEVER
                ? new Step.Keep<>(Reply.ZERO)
                : put(current.value(), Cell.NEVER, now, Reply.ONE);
    }

    /** What TTL and the like answer. */
    enum Form {
        SECONDS_LEFT,
        MILLIS_LEFT,
        AT_SECOND,
        AT_MILLI;

        /** @param at when it expires; null when it is not there */
        Reply of(@Nullable Long at, Keyspace keyspace) {
            if (at == null) {
                return Reply.number(-2);
            }
            if (at == Cell.NEVER) {
                return Reply.number(-1);
            }
            long left = Math.max(0, at - keyspace.wallMillis());
            long unixMillis = at - keyspace.leadMillis();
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

package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandCall;
import org.jspecify.annotations.Nullable;

/** Parses the time argument of an expiry option. */
enum ExpiryOption {
    EX(true, false),
    PX(false, false),
    EXAT(true, true),
    PXAT(false, true);

    /** Whether the unit is seconds rather than milliseconds. */
    private final boolean seconds;

    /** Whether the time is a Unix timestamp rather than a TTL. */
    private final boolean absolute;

    ExpiryOption(boolean seconds, boolean absolute) {
        this.seconds = seconds;
        this.absolute = absolute;
    }

    /** Returns the option that an argument names, or null. */
    static @Nullable ExpiryOption at(CommandRequest request, int index) {
        return request.option(index, values());
    }

    /**
     * Parses the expiry of a write such as SET.
     *
     * @throws CommandException if the argument is not a positive integer, or the time overflows
     */
    Expiry parseForWrite(CommandCall call, int index, Keyspace keyspace) {
        long number = call.request().integer(index);
        if (number <= 0) {
            throw invalid(call);
        }
        return lifetime(call, number, keyspace);
    }

    /**
     * Parses the expiry of a command such as EXPIRE, for which a time in the past deletes the key.
     *
     * @throws CommandException if the argument is not an integer, or the time overflows
     */
    Expiry parseForExpire(CommandCall call, int index, Keyspace keyspace) {
        return lifetime(call, call.request().integer(index), keyspace);
    }

    /**
     * Parses the expiry of a field or member. Returns milliseconds since the Unix epoch, possibly in the past.
     *
     * @throws CommandException if the argument is not an integer, is negative or is too large
     */
    long parseForElement(CommandCall call, int index, Keyspace keyspace, long nowMillis) {
        check(call.request().integer(index) >= 0, "ERR invalid expire time, must be >= 0");
        long millis = parseForExpire(call, index, keyspace).expiresAtMillis(null, nowMillis);
        if (millis > RedisValue.Field.MAX_EXPIRY_OF_REDIS) {
            throw invalid(call);
        }
        return millis;
    }

    private Expiry lifetime(CommandCall call, long number, Keyspace keyspace) {
        if (seconds && (number > Long.MAX_VALUE / 1000 || number < Long.MIN_VALUE / 1000)) {
            throw invalid(call);
        }
        long millis = seconds ? number * 1000 : number;
        if (absolute) {
            return Expiry.atUnixTime(millis, keyspace.leadMillis());
        }
        if (millis > Long.MAX_VALUE - keyspace.wallMillis(call)) {
            throw invalid(call);
        }
        return new Expiry.In(millis);
    }

    private static CommandException invalid(CommandCall call) {
        return new CommandException(
                "ERR invalid expire time in '" + call.request().name() + "' command");
    }
}

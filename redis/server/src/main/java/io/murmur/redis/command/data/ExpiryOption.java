package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.CommandCall;

/**
 * Parses the time argument of an expiry option: EX, PX, EXAT or PXAT.
 *
 * @param name the option's keyword
 * @param seconds whether the unit is seconds rather than milliseconds
 * @param absolute whether the time is a Unix timestamp rather than a TTL
 */
record ExpiryOption(String name, boolean seconds, boolean absolute) {

    static final ExpiryOption EX = new ExpiryOption("EX", true, false);
    static final ExpiryOption PX = new ExpiryOption("PX", false, false);
    static final ExpiryOption EXAT = new ExpiryOption("EXAT", true, true);
    static final ExpiryOption PXAT = new ExpiryOption("PXAT", false, true);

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
